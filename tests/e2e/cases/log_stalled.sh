#!/usr/bin/env bash
# A full library still logs its changes, in the reserve of its disks. If that is gone too, safe and status say so.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
need_root "it mounts small disks"

DISKS=("$CASE_DIR"/disk{1..3})
store_photos() { for n in {1..20}; do cp "$WORK/photo" "$MNT/$1$n.jpg"; done; }
lose_system_disk() {
    vs_kill9
    force_umount "$MNT"
    rm -r "$DATA"
    vs recover --yes --data "$DATA" --disk="$CASE_DIR"/disk{1..3}/node >/dev/null
    vs_mount
}

at_exit() { unmount_small_disks "${DISKS[@]}"; }
for disk in "${DISKS[@]}"; do mkdir "$disk" && mount -t tmpfs -o size=500M tmpfs "$disk"; done
make_bytes "$WORK/photo" 60000
make_bytes "$WORK/video" $((2 * MIB))
for disk in "${DISKS[@]}"; do mkdir "$disk/node" && fallocate -l 465M "$disk/other"; done
vs_mount --disk="$CASE_DIR"/disk{1..3}/node

echo "== videos have filled the disks"
count=0
for bytes in $((2 * MIB)) $((2 * INLINE)); do
    while dd if="$WORK/video" of="$MNT/$((++count))" bs="$bytes" count=1 conv=fsync 2>/dev/null; do :; done
done
# They need the reserve, of which the metadata may use 12 MB: 7 for their log, and 4 for a snapshot that replaces it.
for n in 1 2 3; do store_photos "first$n-"; done
vs safe "$MNT/first3-20.jpg" --original "$WORK/photo" | finds ': yes'
lose_system_disk
same "$WORK/photo" "$MNT/first3-20.jpg"

echo "== another program has taken the reserve"
for disk in "${DISKS[@]}"; do fill_disk "$disk"; done
store_photos second
refute vs safe "$MNT/second20.jpg" >"$WORK/said"
finds 'not on the nodes' "$WORK/said"
mkdir "$WORK/card" && cp "$WORK/photo" "$WORK/card/moved.jpg"
refute vs import --move --force "$WORK/card" "$MNT"
exists "$WORK/card/moved.jpg"
await $((30 + PATIENCE_S)) has_problem log_stalled
free_disks() { for disk in "${DISKS[@]}"; do rm "$disk"/{filler,other}; done; }
cured_by log_stalled free_disks
vs safe "$MNT/second20.jpg" --original "$WORK/photo" | finds ': yes'
lose_system_disk
same "$WORK/photo" "$MNT/second20.jpg"
