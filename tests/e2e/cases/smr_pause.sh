#!/usr/bin/env bash
# A hard disk that pauses in the middle of its work, as SMR disks do, neither weakens the scheme nor counts as failed.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

library_on_disks ext4
for node in "${NODES[@]}"; do setfattr -n user.vstack.standby -v 0 "$DATA/nodes/$node"; done
vs_mount
cp "$WORK/video" "$MNT/first"
await "$PATIENCE_S" log_is_written
NODES=(n1 n2)
stall_disks 12
NODES=(n1 n2 n3 n4 n5)
cp "$WORK/video" "$MNT/second" &
watch_nodes $!
equal "disks that have paused" "$(disks_that_are woken)" 2
equal "scheme" "$(vattr "$MNT/second" stored_as)" rs:3+2
equal "degraded chunks" "$(vs_status .chunks_degraded)" 0
same "$WORK/video" "$MNT/second"

# The node's own I/O can meet the pause first: on n3 the write of the disk's history, on n4 the probe's read.
run_workers
log_is_written
disks_are_scrubbed
sync_disks
rm "$DISKS"/*.woken
NODES=(n3 n4)
stall_disks 8
vs node acknowledge n3 --mount "$MNT"
both_have_paused() { [ "$(disks_that_are woken)" = 2 ]; }
await "$PATIENCE_S" both_have_paused &
watch_nodes $!
