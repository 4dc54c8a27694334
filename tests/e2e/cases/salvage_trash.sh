#!/usr/bin/env bash
# A salvage after a restore keeps what the trash of the earlier history had: the new content of a file that was overwritten and then
# deleted, although the backup has that file, and held files, which must not begin to expire.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

for name in old new held; do make_bytes "$WORK/$name" $((3 * INLINE)); done
vs_mount
mkdir "$MNT/family" "$MNT/archive"
for name in video unchanged; do cp "$WORK/old" "$MNT/family/$name.ts"; done
echo old >"$MNT/family/notes.txt"
vs backup "$WORK/backup" --mount "$MNT"

cp "$WORK/new" "$MNT/family/video.ts"
echo new >"$MNT/family/notes.txt"
rm -r "$MNT/family"
trash policy "$MNT/archive" hold
cp "$WORK/held" "$MNT/archive/held.ts"
mkdir -m 700 "$MNT/archive/private"
install -m 644 "$WORK/held" "$MNT/archive/private/secret.ts"
rm -r "$MNT/archive/held.ts" "$MNT/archive/private"

restore_and_mount "$WORK/backup"
echo later >"$MNT/later.txt"
for attempt in first second; do
    echo "== the $attempt salvage"
    salvage_and_mount
    same "$WORK/old" "$MNT/family/video.ts"
    same "$WORK/held" "$MNT/archive/held.ts"
    same "$WORK/held" "$MNT/secret.ts"
    equal "the mode of a file whose directory is gone" "$(stat -c %a "$MNT/secret.ts")" 600
    equal "the archive" "$(ls "$MNT/archive")" held.ts
    equal "the videos in the trash" "$(trashed | grep -oP 'deleted:\K[^:]*\.ts')" "family/video (2).ts"
done

release_hold
trash restore "$MNT/family"
same "$WORK/new" "$MNT/family/video (2).ts"
cat "$MNT"/family/notes* | finds -x new || fail "the new notes are missing"
vs fsck --verify --mount "$MNT"
vs_umount
