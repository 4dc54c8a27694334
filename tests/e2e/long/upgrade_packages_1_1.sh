#!/usr/bin/env bash
# Three machines are upgraded from the package of 1.1.0.
# limit: 1800
RELEASE=a7aa1efd
. "$(dirname "$0")/../upgrade_packages_lib.sh"
