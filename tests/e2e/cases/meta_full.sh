#!/usr/bin/env bash
# Another program fills the disk of the data directory. Writes get ENOSPC, files can be read and
# removed, status reports it, a mount starts there, and writing resumes when space is freed.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

SMALL=$CASE_DIR/small
DATA=$SMALL/data
small_disk "$SMALL" 600M "${FS_TYPE:-ext4}"
at_exit() {
    ! mountpoint -q "$SMALL" || umount -l "$SMALL"
}

make_bytes "$WORK/video" $((2 * CHUNK))
make_bytes "$WORK/large" $((15 * CHUNK))
vs_mount
for name in kept first second; do cp "$WORK/video" "$MNT/$name"; done
cp "$WORK/large" "$MNT/large"
echo old >"$MNT/note"

check_full() { # FILE_TO_REMOVE
    no_space mkdir "$MNT/folder"
    no_space bash -c "echo text >'$MNT/new'"
    no_space bash -c "echo text >>'$MNT/note'"
    no_space cp "$WORK/video" "$MNT/inbox/new.mkv"
    equal "state" "$(vs_status '"\(.state) \(.metadata_full)"')" "degraded true"
    vs_status .advice | finds "disk of the metadata is full"
    equal "free blocks" "$(stat -f -c %a "$MNT")" 0
    dd if="$MNT/kept" iflag=direct bs=1M status=none | cmp - "$WORK/video"
    equal "the note" "$(cat "$MNT/note")" old
    rm "$MNT/$1"
}
is_collected() {
    status_is .waiting_to_be_collected 0
}

fill_disk "$SMALL"
check_full first
await "$PATIENCE_S" is_collected
vs_umount
fill_disk "$SMALL"
vs_mount
fill_disk "$SMALL"
check_full second
vs_kill9
fill_disk "$SMALL"
vs_mount
same "$WORK/video" "$MNT/kept"

# The nodes share the disk, so removing a video is enough.
rm "$MNT/large"
await "$PATIENCE_S" mkdir "$MNT/folder"
equal "metadata_full" "$(vs_status '.metadata_full | tostring')" false

free_disk "$SMALL"
await "$PATIENCE_S" cp "$WORK/video" "$MNT/after"
vs_umount
vs_mount
for name in kept after; do same "$WORK/video" "$MNT/$name"; done
absent "$MNT/first"
absent "$MNT/new"
await "$PATIENCE_S" status_is .state ok
vs_umount
