#!/usr/bin/env bash
# Camera cards and discs stay whole, through two mounts of a cluster, of which one is killed during the last card.
# Seven rounds cover all layouts. SEED and ROUNDS choose other sequences.
. "$(dirname "$0")/../cluster_lib.sh"

OTHER=$CASE_DIR/other
cards() { python3 "$ROOT/tests/e2e/inbox_cards.py" "$1" "$WORK" "${SEED:-1}" "${ROUNDS:-7}" "$MNT" "$OTHER"; }

cl_up --metas 1
cl_mount "$OTHER"
cards begin
pid=$(cl_mount_pid "$OTHER")
kill -KILL "$pid"
await "$PATIENCE_S" process_gone "$pid"
force_umount "$OTHER"
cl_mount "$OTHER"
cards finish
