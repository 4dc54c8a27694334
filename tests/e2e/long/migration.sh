#!/usr/bin/env bash
# docs/MIGRATION.md with its own example: six full disks and two empty ones.
DISKS=${DISKS:-6} exec bash "$(dirname "$0")/../cases/doc_migration.sh"
