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
