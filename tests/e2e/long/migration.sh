#!/usr/bin/env bash
# docs/guide/MIGRATION.md with its own example: six disks that are 90 % full and two empty ones, in and out, with 50 kills.
export DISKS=${DISKS:-6} DISK_MIB=${DISK_MIB:-512} VIDEO_MIB=${VIDEO_MIB:-4} FULL_PERCENT=${FULL_PERCENT:-90} KILLS=${KILLS:-25}
exec bash "$(dirname "$0")/../cases/doc_migration.sh"
