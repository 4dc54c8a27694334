#!/usr/bin/env bash
# Two mounts that publish at the same moment make no twins, and tar can replace a file that is just being published.
. "$(dirname "$0")/../cluster_lib.sh"

cl_up --metas 1
cl_mount "$CASE_DIR/other"
for race in ${RACES:-twins tar}; do
    python3 "$ROOT/tests/e2e/inbox_two_mounts.py" "$race" "$VSTACKFS" "$MNT" "$CASE_DIR/other"
done
