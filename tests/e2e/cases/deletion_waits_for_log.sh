#!/usr/bin/env bash
# While the metadata log cannot be written, the fragments of deleted files stay, because salvage would still need them.
# They are deleted when the log has caught up. An unmount warns of changes that the nodes lack.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

no_trash "deleted files must release their chunks"
OTHER=$CASE_DIR/other

waiting() { vs gc --json --mount "$MNT" | jq .waiting; }
has_waiting() { [ "$(waiting)" -gt 0 ]; }
has_no_waiting() { [ "$(waiting)" = 0 ]; }

# set_nodes drain|use ARGUMENT...: one node is too few for new chunks, so a drain of four stalls the log.
set_nodes() {
    local node
    for node in n1 n2 n3 n4; do vs node "$1" $node "${@:2}" >/dev/null; done
}

# Each call makes a change, since the log works until the mount knows of the drain.
log_is_stalled() {
    touch "$MNT"
    [ "$(vs_status .metadata_copy_lag_ms)" -gt 0 ] && grep -q 'metadata \(log\|snapshot\) on the nodes' "$CASE_DIR/vstackfs.err"
}

salvage_finds_deleted_video() {
    vs salvage --from "$DATA" --into "$WORK/meta" --dry-run --json >"$WORK/said" || fail "salvage: $(cat "$WORK/said")"
    equal "videos on the nodes" "$(jq .files_with_chunks "$WORK/said")" 1
}

make_bytes "$WORK/video" $((3 * INLINE))
vs_mount_foreground
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
set_nodes drain --mount "$MNT"
await "$PATIENCE_S" log_is_stalled
rm "$MNT/video"
await "$PATIENCE_S" has_waiting
vs_umount # It collects all that it may.
grep -q 'warning: .* latest changes' "$CASE_DIR/vstackfs.err" || fail "umount has not warned"
salvage_finds_deleted_video

vs_mount
set_nodes use --mount "$MNT"
await "$PATIENCE_S" has_no_waiting
cp "$WORK/video" "$MNT/video"
rm "$MNT/video"
: >"$CASE_DIR/vstackfs.err"
vs_umount
refute grep -q warning "$CASE_DIR/vstackfs.err"
vs salvage --from "$DATA" --into "$WORK/meta" --dry-run --json >"$WORK/said"
equal "videos on the nodes after a clean unmount" "$(jq .files_with_chunks "$WORK/said")" 0

# ---- a cluster, in which another mount writes the log --------------------------------------------

rm -rf "$DATA"
cl_up --metas 1
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
cl_mount "$OTHER"
set_nodes drain --cluster "$DATA/cluster.json"
has_lagged_for_a_second() { touch "$MNT" && [ "$(vs_status .metadata_copy_lag_ms)" -gt 1000 ]; }
await "$PATIENCE_S" cl_states_are "draining draining draining draining up"
await "$PATIENCE_S" has_lagged_for_a_second
rm "$OTHER/video"
await "$PATIENCE_S" has_waiting
vs umount "$OTHER"
has_waiting || fail "a mount has deleted chunks whose release is not in the log"
set_nodes use --cluster "$DATA/cluster.json"
await "$PATIENCE_S" has_no_waiting
cl_down
