#!/usr/bin/env bash
# btrfs frees space only at its next commit, and never under a snapshot. The trash yields once for what is missing.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

DISK=$CASE_DIR/disk VIDEOS_IN_TRASH=36
YIELDED_MAX=10 # Six make up for 21 MiB, and less than 8 MiB more are too little to be judged.
trashed() { vs trash ls --json "$MNT" | jq '[.entries[] | select(.path | startswith("old"))] | length'; }
upload_clips() {
    for _ in 1 2 3 4; do cp "$WORK/clip" "$MNT/clip$((++clips))"; sleep 1; done
}
# The trash of so small a disk yields below a quarter of it, above the reserve of 5 %.
lack_mib() {
    local size free
    sync -f "$DISK"
    read -r size free < <(df -m --output=size,avail "$DISK" | tail -n 1)
    fallocate -l $((free - size * 30 / 100 + $1))M "$DISK/other$((++fillers))"
}
has_yielded() { [ "$(trashed)" -lt "$1" ]; }

clips=0 fillers=0
small_disk "$DISK" 440M btrfs
at_exit() { unmount_small_disks "$DISK"; }
mount -o remount,commit=300 "$DISK" # The test decides when it commits.
btrfs -q subvolume create "$DISK/node"
make_bytes "$WORK/video" $CHUNK
make_bytes "$WORK/clip" 200000
vs_mount --disk "$DISK/node"
vs trash policy "$MNT" no-hold >/dev/null
for n in $(seq $VIDEOS_IN_TRASH); do cp "$WORK/video" "$MNT/old$n"; done
rm "$MNT"/old*

echo "== the space is on its way"
lack_mib 20
upload_clips
await "$PATIENCE_S" has_yielded $VIDEOS_IN_TRASH
upload_clips
sync -f "$DISK"
upload_clips
left=$(trashed)
at_least "videos in the trash" "$left" $((VIDEOS_IN_TRASH - YIELDED_MAX))
lacks_problem space_not_freed

echo "== a snapshot keeps it"
btrfs -q subvolume snapshot -r "$DISK/node" "$DISK/daily"
lack_mib 20
upload_clips
await "$PATIENCE_S" has_yielded "$left"
sync -f "$DISK"
await $((60 + PATIENCE_S)) has_problem space_not_freed
problems_of space_not_freed | finds snapshot
no_space dd if=/dev/urandom of="$MNT/large" bs=1M count=150 conv=fsync
at_least "videos in the trash" "$(trashed)" $((left - YIELDED_MAX))
rm "$MNT/large"

remove_snapshot() {
    btrfs -q subvolume delete "$DISK/daily"
    btrfs filesystem sync "$DISK" # This starts the cleaner.
    btrfs -q subvolume sync -s 1 "$DISK"
    sync -f "$DISK"
}
cured_by space_not_freed remove_snapshot
await "$PATIENCE_S" cp "$WORK/video" "$MNT/new"
