#!/usr/bin/env bash
# A backup is made while a video is being uploaded. The video is not in it, so a restore must not miss the video's chunks,
# and must not delete them either.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

has_more_chunks_than() {
    [ "$(vs_status .chunks)" -gt "$1" ]
}

# upload_around_backup NAME: the file has chunks on the nodes during the backup, and is closed afterwards.
upload_around_backup() {
    local chunks
    await "$PATIENCE_S" is_logged
    chunks=$(vs_status .chunks)
    rm -f "$WORK/backup"
    {
        cat "$WORK/video"
        await "$PATIENCE_S" has_more_chunks_than $((chunks + 3))
        vs backup "$WORK/backup" --mount "$MNT" >&2
    } | tee "$MNT/$1" >/dev/null
}

make_bytes "$WORK/video" $((48 << 20))
vs_mount
cp "$WORK/video" "$MNT/old.bin"

echo "== the video is deleted permanently before the restore"
upload_around_backup deleted.bin
rm "$MNT/deleted.bin"
vs trash empty --force --mount "$MNT"
await "$PATIENCE_S" has_no_orphans
restore_and_mount "$WORK/backup"
await "$PATIENCE_S" status_is '.chunks_lost | type' number
equal "the lost chunks" "$(vs_status .chunks_lost)" 0
same "$WORK/video" "$MNT/old.bin"
release_hold

echo "== the video still exists, so a salvage after the restore finds it"
upload_around_backup kept.bin
restore_and_mount "$WORK/backup"
refute test -s "$MNT/kept.bin"
salvage_and_mount
release_hold
vs restart "$MNT"
same "$WORK/video" "$MNT/kept.bin"
same "$WORK/video" "$MNT/old.bin"
vs_umount
