#!/usr/bin/env bash
# Restores and salvages in any order lose nothing: salvage merges the histories that they begin.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

text_is() {
    equal "$1" "$(cat "$MNT/$1")" "$2"
}

for name in old new trip ours theirs; do make_bytes "$WORK/$name" $((3 * INLINE)); done
vs_mount
mkdir "$MNT/folder"
for name in rewritten both renamed deleted; do cp "$WORK/old" "$MNT/$name.ts"; done
echo old >"$MNT/replaced.txt"
await "$PATIENCE_S" is_logged
vs backup "$WORK/older" --mount "$MNT"
fingerprint "$MNT" >"$WORK/at the backup"

mkdir -p "$MNT/trip/day 1"
cp "$WORK/trip" "$MNT/trip/day 1/new.ts"
echo subtitles >"$MNT/trip/new.srt"
ln "$MNT/trip/new.srt" "$MNT/trip/link.srt"
ln -s new.srt "$MNT/trip/symlink"
setfattr -n user.rating -v 5 "$MNT/trip/new.srt"
vs backup "$WORK/newer" --mount "$MNT"
cp "$WORK/new" "$MNT/rewritten.ts"
cp "$WORK/theirs" "$MNT/both.ts"
mv "$MNT/renamed.ts" "$MNT/folder/moved.ts"
echo new >"$MNT/next.txt"
mv "$MNT/next.txt" "$MNT/replaced.txt"
rm "$MNT/deleted.ts"
echo regretted >"$MNT/regretted.txt"
rm "$MNT/regretted.txt"
fingerprint "$MNT" >"$WORK/at the loss"

# A restore that was only looked at changes nothing for salvage.
restore_and_mount "$WORK/older"
tree_is "at the backup"
salvage_and_mount
tree_is "at the loss"

# Files are written after each restore. The same backup gives them the same inode numbers.
restore_and_mount "$WORK/older"
echo first >"$MNT/first.txt"
cp "$WORK/ours" "$MNT/first.ts"
restore_and_mount "$WORK/newer"
echo second >"$MNT/trip/second.txt"
restore_and_mount "$WORK/older"
echo third >"$MNT/third.txt"
cp "$WORK/ours" "$MNT/both.ts"
salvage_and_mount
text_is first.txt first
text_is trip/second.txt second
text_is third.txt third
text_is replaced.txt new
text_is trip/symlink subtitles
equal "links" "$(stat -c %h "$MNT/trip/link.srt")" 2
equal "attribute" "$(getfattr --absolute-names --only-values -n user.rating "$MNT/trip/new.srt")" 5
same "$WORK/ours" "$MNT/first.ts"
same "$WORK/trip" "$MNT/trip/day 1/new.ts"
same "$WORK/new" "$MNT/rewritten.ts"
same "$WORK/old" "$MNT/folder/moved.ts"
absent "$MNT/renamed.ts"
same "$WORK/ours" "$MNT/both.ts"
same "$WORK/theirs" "$MNT/both (2).ts"
absent "$MNT/regretted.txt"
vs trash ls "$MNT" | finds regretted.txt || fail "the trash of the first history is missing"

# What was merged once does not come back, and survives the release of the hold.
rm "$MNT/first.txt" "$MNT/both (2).ts"
vs trash empty --mount "$MNT"
fingerprint "$MNT" >"$WORK/merged"
salvage_and_mount
tree_is merged
# The hold has kept what was emptied from the trash, but its deletion is on record.
equal "what gc names" "$(unknown_files)" ''
release_hold
tree_is merged
salvage_and_mount
tree_is merged
