#!/usr/bin/env bash
# A restart and a stop wake all disks together, and a stop by SIGTERM waits for them.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

# No disk responds until all have a request, so waking them in turn never ends.
expect_joint_spin_up() {
    local node
    fall_asleep 0
    for node in "${NODES[@]}"; do : >"$DISKS/$node.hung"; done
    "$@" &
    await "$PATIENCE_S" all_disks_have_a_request
}
all_disks_have_a_request() { [ "$(disks_that_are woken)" = "${#NODES[@]}" ]; }

library_on_disks ext4
vs_mount "${DISK_OPTIONS[@]}"
expect_joint_spin_up vs restart "$MNT"
rm "$DISKS"/*.hung
wait $!
same "$WORK/video" "$MNT/video"

cp "$WORK/video" "$MNT/second"
await "$PATIENCE_S" log_is_written
pid=$(vs_pid)
expect_joint_spin_up kill -TERM "$pid"
sleep 6 # longer than the limits of a stop with disks that are awake
rm "$DISKS"/*.hung
await "$PATIENCE_S" process_gone "$pid"
tail -n 3 "$DATA"/*.log | finds ': stopped' || fail "no clean stop: $(tail -n 3 "$DATA"/*.log)"
