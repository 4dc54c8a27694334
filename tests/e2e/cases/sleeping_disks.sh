#!/usr/bin/env bash
# The disks of a mount may sleep: browsing wakes none, a rename only the home nodes, and a playback three. A spin-up is no
# failure, a reader does not wait for a hung disk, and salvage needs only three of the home nodes.
# alone: sfdisk in other cases calls sync(2), which sends a flush to every disk of the machine
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }

library_on_disks ext4
vs_mount

check_browsing
check_home_nodes "n1 n2 n3 n4 n5"
check_spin_up

# ---- SSDs become home nodes ----
set_disk_type ssd n6 n7
vs_remount
check_home_nodes "n1 n2 n3 n6 n7"

# ---- a disk hangs ----
drop_disk_caches
: >"$DATA_DISK.hung"
timeout -s KILL "$PATIENCE_S" cmp "$WORK/video" "$MNT/video" || fail "the reader waits for a hung disk"
rm "$DATA_DISK.hung"

# ---- the metadata and two home nodes are lost ----
mv "$MNT/video" "$MNT/last name"
await "$PATIENCE_S" log_is_written
vs_umount
rm -r "$DATA/meta"
from=()
for node in n3 n4 n5 n6 n7; do from+=(--from "$DATA/nodes/$node"); done
vs salvage "${from[@]}" --into "$DATA/meta" >>"$CASE_DIR/said"
vs_mount
same "$WORK/video" "$MNT/last name"
