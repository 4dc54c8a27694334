#!/usr/bin/env bash
# Three machines are upgraded from the package of 1.0.0.
# limit: 1800
RELEASE=d29d0aa7
. "$(dirname "$0")/../upgrade_packages_lib.sh"
