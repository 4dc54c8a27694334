#!/usr/bin/env bash
# Deleting every second file gives half of the space back, on ext4, XFS and btrfs.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
no_trash "it counts the space that deletions free"

FILES=10
SMALL=$CASE_DIR/small
DATA=$SMALL/data
at_exit() {
    ! mountpoint -q "$SMALL" || umount -l "$SMALL"
}

used_bytes() {
    sync -f "$SMALL" # btrfs counts freed space after a commit
    df -B1 --output=used "$SMALL" | tail -n 1
}

# has_freed BYTES: since $before
has_freed() {
    [ $((before - $(used_bytes))) -ge "$1" ]
}

make_bytes "$WORK/video" $((2 * CHUNK))
for type in ext4 xfs btrfs; do
    small_disk "$SMALL" 4G $type
    vs_mount
    for i in $(seq $FILES); do cp "$WORK/video" "$MNT/$i"; done
    before=$(used_bytes)
    for i in $(seq 1 2 $FILES); do rm "$MNT/$i"; done
    # Each byte is stored as 5/3 bytes. Headers and the records of the deletion take a little.
    await "$PATIENCE_S" has_freed $((FILES * CHUNK * 5 * 95 / 3 / 100))
    echo "$type: $(((before - $(used_bytes)) / MIB)) MiB freed"
    vs_kill9
    vs_mount
    for i in $(seq 2 2 $FILES); do same "$WORK/video" "$MNT/$i"; done
    vs_umount
    await "$PATIENCE_S" umount "$SMALL"
done
