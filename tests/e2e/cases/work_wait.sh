#!/usr/bin/env bash
# With --wait, scrub, redundancy set, node replace and node drain return only when their work is complete.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# waits COMMAND...: it succeeds, and its last line of progress shows a full bar.
waits() {
    timeout "$PATIENCE_S" "$VSTACKFS" "$@" --wait 2>"$WORK/progress" || fail "$*: $(cat "$WORK/progress")"
    cat "$WORK/progress"
    tail -n 1 "$WORK/progress" | finds '100 %  complete$'
}

vs_mount
make_bytes "$WORK/video" $((24 * MIB))
cp "$WORK/video" "$MNT/video"
vs wait "$MNT/video"

waits scrub --mount "$MNT"
equal "nodes that were verified" "$(vs_status '[.nodes[] | select(.verified_s > 0)] | length')" 5

mkdir "$CASE_DIR/new"
lose_disks "$DATA/nodes/n3"
await "$PATIENCE_S" node_is n3 down
waits node replace n3 "$CASE_DIR/new" --mount "$MNT"
equal "degraded chunks" "$(vs_status .chunks_degraded)" 0

waits redundancy set "$MNT/video" replicate:3
at_least "converted chunks" "$(vs_status .repair.chunks_recoded)" 6
equal "chunks to convert" "$(vs_status .repair.chunks_to_recode)" 0

mkdir "$CASE_DIR/spare"
vs node add "$CASE_DIR/spare" --mount "$MNT"
waits node drain n2 --mount "$MNT"
reported vs status --mount "$MNT" | finds 'drain n2 is complete'
vs node remove n2 --mount "$MNT"
same "$WORK/video" "$MNT/video"
