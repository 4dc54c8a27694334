#!/usr/bin/env bash
# On btrfs, too, a read from the page cache does not make a sleeping disk count as awake.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

grep -qw btrfs /proc/filesystems || modprobe btrfs || skip "the kernel has no btrfs"
library_on_disks btrfs
for node in "${NODES[@]}"; do setfattr -n user.vstack.standby -v 5 "$DATA/nodes/$node"; done
vs_mount
run_workers
disks_are_scrubbed

# btrfs or a background job can use a disk at any time, so the measurement is awaited. A read that counted as activity
# would spoil every one of them.
cached_read_leaves_disks_idle() {
    drop_mount_cache && fall_asleep 10 cached && cmp "$WORK/video" "$MNT/video" || return 1
    sleep 1.2 # The nodes look at their disks twice a second.
    disks_are_idle
}
drop_mount_cache() {
    rm -f "$DISKS"/*.asleep
    vs restart "$MNT" && dd if="$MNT/video" iflag=nocache count=0 status=none && cat "$DATA"/nodes/n?/* >/dev/null
}
await "$PATIENCE_S" cached_read_leaves_disks_idle
cp "$WORK/video" "$MNT/second" &
watch_nodes $!
equal "scheme" "$(vattr "$MNT/second" stored_as)" rs:3+2
