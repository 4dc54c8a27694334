#!/usr/bin/env bash
# docs/guide/MIGRATION.md in and out, with 30 power cuts of all disks at random moments.
export DISK_MIB=${DISK_MIB:-192} FULL_PERCENT=${FULL_PERCENT:-70} CUTS=${CUTS:-15}
exec bash "$(dirname "$0")/../cases/doc_migration.sh"
