#!/usr/bin/env bash
# Seeded random writers in the inbox, on one mount and on two. SEED and ROUNDS choose other sequences.
. "$(dirname "$0")/../cluster_lib.sh"

seed=${SEED:-1} rounds=${ROUNDS:-20}
cl_up --metas 1
cl_mount "$CASE_DIR/other"
python3 "$ROOT/tests/e2e/inbox_model.py" "$MNT" "$CASE_DIR/other" "$seed" "$rounds"
python3 "$ROOT/tests/e2e/inbox_model.py" "$MNT" "$MNT" $((seed + rounds)) "$rounds"
