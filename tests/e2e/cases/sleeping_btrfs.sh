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
await "$PATIENCE_S" disks_are_scrubbed
cat "$DATA"/nodes/n?/* >/dev/null
fall_asleep 10 cached
cmp "$WORK/video" "$MNT/video"
sleep 1.2 # The nodes look at their disks twice a second.
disks_are_idle || fail "a read from the page cache counts as activity of the disk"
cp "$WORK/video" "$MNT/second" &
watch_nodes $!
equal "scheme" "$(vattr "$MNT/second" stored_as)" rs:3+2
