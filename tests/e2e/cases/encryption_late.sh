#!/usr/bin/env bash
# --encrypt is refused while a library has unencrypted content, even if no directory shows any. A salvage of an encrypted
# library ignores unencrypted videos, so it would lose them.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

encryption_is_refused() {
    vs_refused "created without --encrypt and $1" --encrypt --key-file "$WORK/key" --data "$DATA" "$MNT"
}

(umask 077 && echo 'correct horse battery' >"$WORK/key")
make_bytes "$WORK/video" $((2 * CHUNK))
vs_mount
vs backup "$WORK/empty.backup" --mount "$MNT"

echo "== the video is in a directory"
cp "$WORK/video" "$MNT/video.bin"
vs_umount
encryption_is_refused "contains files"

echo "== the metadata is older than the video, which only the deletion hold keeps"
vs_mount
restore_and_mount "$WORK/empty.backup"
absent "$MNT/video.bin"
vs_umount
encryption_is_refused "has a deletion hold"
vs_mount
salvage_and_mount
same "$WORK/video" "$MNT/video.bin"
release_hold

echo "== the video is in the trash"
rm "$MNT/video.bin"
vs_umount
encryption_is_refused "has files in its trash"
vs_mount
salvage_and_mount
trash restore "$MNT/video.bin"
same "$WORK/video" "$MNT/video.bin"
release_hold

echo "== the video is deleted permanently, so nothing can be lost"
rm "$MNT/video.bin"
trash empty
vs_umount
KEY=(--key-file "$WORK/key")
vs_mount --encrypt "${KEY[@]}"
cp "$WORK/video" "$MNT/encrypted.bin"
salvage_and_mount
same "$WORK/video" "$MNT/encrypted.bin"
vs_umount
vs_refused "no key was given" --data "$DATA" "$MNT"
