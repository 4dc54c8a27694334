#!/usr/bin/env bash
# A disk that dies while the library is idle goes down, and looking for that wakes no hard disk.
# alone: sfdisk in other cases calls sync(2), which sends a flush to every disk of the machine
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

device_of() { findmnt -no SOURCE "$DATA/nodes/$1"; }

library_on_disks ext4
set_disk_type ssd n4
vs_mount
run_workers
disks_are_scrubbed # A scrub would notice it, too.
NODES=(n1 n2 n3 n5)
fall_asleep 0 cached

# ---- the kernel knows that a sleeping disk is gone ----
truncate -s 0 "$DISKS/n5"
losetup -c "$(device_of n5)"
await "$PATIENCE_S" node_is n5 down

# ---- only a read shows that an SSD is dead ----
: >"$DISKS/n4.dead"
await "$PATIENCE_S" node_is n4 down
run_workers # It is not reopened from the page cache.
equal "state of the dead disk" "$(node_state n4)" down
for node in n1 n2 n3; do exists "$DISKS/$node.asleep"; done
rm "$DISKS/n4.dead"
same "$WORK/video" "$MNT/video"
