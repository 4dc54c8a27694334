#!/usr/bin/env bash
# restore, salvage and the replacement of a failed node wake all disks together.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

empty_all_caches() {
    local node device held
    for node in "${NODES[@]}"; do
        device=$(findmnt -no SOURCE "$DATA/nodes/$node")
        exec {held}<"$device" # The loop device is released with its last user.
        umount "$DATA/nodes/$node"
        mount -o noatime "$device" "$DATA/nodes/$node"
        exec {held}<&-
    done
}

succeeds_after_joint_spin_up() {
    empty_all_caches
    rm -f "$DISKS"/*.woken
    stall_disks 0
    expect_joint_spin_up vs "$@"
    rm "$DISKS"/*.hung
    wait $!
}

library_on_disks ext4
vs_mount
vs backup "$CASE_DIR/backup" --mount "$MNT"
vs_umount
succeeds_after_joint_spin_up salvage --into "$CASE_DIR/from-data" "$DATA"
succeeds_after_joint_spin_up salvage --into "$CASE_DIR/from-disks" "$DATA"/nodes/n?
succeeds_after_joint_spin_up restore "$CASE_DIR/backup" --data "$DATA" --set-aside
vs_mount
same "$WORK/video" "$MNT/video"

vs_umount
umount "$DATA/nodes/n5"
rm -r "$DATA/nodes/n5"
NODES=(n1 n2 n3 n4)
mkdir "$CASE_DIR/new"
vs_mount
await "$PATIENCE_S" log_is_written
fall_asleep 0
expect_joint_spin_up vs node replace n5 "$CASE_DIR/new" --mount "$MNT"
rm "$DISKS"/*.hung
wait $!
await "$PATIENCE_S" node_is n5 up
