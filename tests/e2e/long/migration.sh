#!/usr/bin/env bash
# docs/MIGRATION.md with its own example: six full disks and two empty ones.
DISKS=${DISKS:-6} DISK_MIB=${DISK_MIB:-128} VIDEO_MIB=${VIDEO_MIB:-4} exec bash "$(dirname "$0")/../cases/doc_migration.sh"
