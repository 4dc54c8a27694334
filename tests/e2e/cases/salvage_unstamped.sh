#!/usr/bin/env bash
# A salvage merges the videos of another history even if their change times do not show that they are new: a repack keeps the
# time, and a clock that is behind gives an old one.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

TEN_YEARS_H=87600

is_repacked() {
    [ "$(vattr "$MNT/download.mkv" sha256)" = "$(sha256sum <"$download" | cut -d ' ' -f 1)" ]
}

download=$(make_video mkv)
for name in old new added regretted; do make_bytes "$WORK/$name" $((3 * INLINE + ${#name})); done
vs_mount -o commit=3600
for name in rewritten purged untouched; do cp "$WORK/old" "$MNT/$name.ts"; done
"$ROOT/tests/e2e/pieces.py" "$download" "$MNT/download.mkv" --fsync --piece $(($(stat -c %s "$download") / 40))
refute is_repacked
vs backup "$WORK/backup" --mount "$MNT"
vs_umount

echo "== the download is repacked, and its old chunks are deleted"
set_clock 0
mount_with_clock -o commit=1
same "$download" "$MNT/download.mkv"
await "$PATIENCE_S" is_repacked
await "$PATIENCE_S" has_no_orphans

echo "== videos are written while the clock is behind"
set_clock -$TEN_YEARS_H
mkdir "$MNT/trip"
cp "$WORK/added" "$MNT/trip/added.ts"
ln "$MNT/trip/added.ts" "$MNT/trip/link.ts"
cp "$WORK/new" "$MNT/rewritten.ts"
cp "$WORK/regretted" "$MNT/regretted.ts"
rm "$MNT/regretted.ts"
at_most "the change time" "$(stat -c %Z "$MNT/trip/added.ts")" $((EPOCHSECONDS - TEN_YEARS_H * 3000))
set_clock 0

echo "== the backup is restored, and that history gets the latest changes"
restore_and_mount "$WORK/backup"
rm "$MNT/purged.ts"
trash empty
echo later >"$MNT/later.txt"

for attempt in first second; do
    echo "== the $attempt salvage"
    salvage_and_mount
    same "$download" "$MNT/download.mkv"
    same "$WORK/added" "$MNT/trip/added.ts"
    same "$WORK/new" "$MNT/rewritten.ts"
    same "$WORK/old" "$MNT/untouched.ts"
    equal "the links" "$(stat -c %h "$MNT/trip/link.ts")" 2
    equal "the files" "$(cd "$MNT" && echo *)" "download.mkv inbox later.txt rewritten.ts trip untouched.ts"
    trashed | finds deleted:regretted.ts || fail "the trash has: $(trashed)"
done
equal "what gc names" "$(unknown_files)" '' # The deletion of purged.ts is on record.
release_hold
vs fsck --verify --mount "$MNT"
vs_umount
