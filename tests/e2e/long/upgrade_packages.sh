#!/usr/bin/env bash
# Three machines are upgraded from the package of 1.2.0.
# limit: 1800
RELEASE=0dce9303
. "$(dirname "$0")/../upgrade_packages_lib.sh"
