#!/usr/bin/env bash
# The rules of "Consistency between mounts" in docs/reference/POSIX.md.
. "$(dirname "$0")/../cluster_lib.sh"

cl_daemons --metas 1
cl_mount "$MNT" -o commit=3600
cl_mount "$CASE_DIR/other" -o commit=3600
python3 "$ROOT/tests/e2e/two_mounts_rules.py" "$MNT" "$CASE_DIR/other" "$PATIENCE_S"
