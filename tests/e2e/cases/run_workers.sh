#!/usr/bin/env bash
# The request run-workers finishes the background work of a mount or cluster. It deletes nothing early, and other users
# cannot send it.
. "$(dirname "$0")/../cluster_lib.sh"
need_nobody

make_bytes "$WORK/video" $((2 * CHUNK))
vs_mount -o allow_other
cp "$WORK/video" "$MNT/kept"
cp "$WORK/video" "$MNT/deleted"
rm "$MNT/deleted"

echo "== the log and the first scrub are done, and the trash keeps its file"
finally_is .metadata_copy_lag_ms 0
status_is 'all(.nodes[]; .verified_s > 0) | tostring' true
equal "files in the trash" "$(vs_status .trash.files)" 1
at_least "stored bytes" "$(vs_status .space.bytes)" $((4 * CHUNK))

echo "== what was deleted for good is collected"
vs trash empty --mount "$MNT"
finally_is .waiting_to_be_collected 0
at_most "stored bytes" "$(vs_status .space.bytes)" $((3 * CHUNK))
same "$WORK/video" "$MNT/kept"

echo "== another user is refused"
as_nobody ls "$MNT/.vstack" >/dev/null
refute as_nobody tee "$MNT/.vstack/control" <<<'{"command":"run-workers"}'
grep -q 'Permission denied' "$CASE_DIR/said"
vs_umount

echo "== the nodes of a cluster have scrubbed, and its leader has repaired"
DATA=$CASE_DIR/cluster
cl_up --nodes 6 --repair-after 1
cp "$WORK/video" "$MNT/kept"
finally_is 'all(.nodes[]; .verified_s > 0) | tostring' true
fullest=$(vs_status '.nodes | max_by(.fragments).id')
cl_kill9 "$fullest"
run_workers
sleep 1 # --repair-after
finally_is '"\(.chunks_degraded) \(.repair.state)"' "0 idle"
equal "nodes that are down" "$(vs_status '[.nodes[] | select(.state == "down").id] | join(" ")')" "$fullest"
same "$WORK/video" "$MNT/kept"
