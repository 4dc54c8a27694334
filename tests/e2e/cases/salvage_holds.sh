#!/usr/bin/env bash
# A hold in either history survives their merge, and a video keeps its name against a replacement that was judged damaged.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

held() {
    trash ls --json | jq -r '[.entries[] | select(.hold) | "\(.path):\(.hold)"] | sort | join(" ")'
}

patch_start() {
    head -c 100000 /dev/zero | dd of="$1" conv=notrunc status=none
}

clip=$(make_video mkv small)
ffmpeg -nostdin -v error -stream_loop $((3 * CHUNK / $(stat -c %s "$clip"))) -i "$clip" -c copy "$WORK/long.mkv"
for name in old new garbage; do make_bytes "$WORK/$name" $((3 * INLINE)); done
vs_mount
mkdir "$MNT"/{archive,their_archive,our_archive}
trash policy "$MNT/archive" hold
for name in archive/{replaced,overwritten,deleted} our_archive/{replaced,overwritten}; do cp "$WORK/old" "$MNT/$name"; done
cp "$WORK/long.mkv" "$MNT/archive/edited"
cp "$clip" "$MNT/wedding.mkv"
cp "$WORK/long.mkv" "$MNT/patched.mkv"
vs backup "$WORK/backup" --mount "$MNT"

echo "== their history"
trash policy "$MNT/their_archive" hold
cp "$clip" "$MNT/later.mkv"
cp "$WORK/long.mkv" "$MNT/later patched.mkv"
described
for name in archive our_archive; do
    cp "$WORK/new" "$MNT/$name/new.tmp"
    mv "$MNT/$name/new.tmp" "$MNT/$name/replaced"
    cp "$WORK/new" "$MNT/$name/overwritten"
done
rm "$MNT/archive/deleted"
printf tag | dd of="$MNT/archive/edited" bs=1 seek=$((2 * CHUNK)) conv=notrunc status=none
for name in wedding later; do cp "$WORK/garbage" "$MNT/$name.mkv"; done
for name in patched "later patched"; do patch_start "$MNT/$name.mkv"; done
await "$PATIENCE_S" trash_is '[.entries[] | select(.hold == "unreadable")] | length' 4

echo "== vstack-extract gives the names to the videos"
stop_logged
"$ROOT/node/directory/vstack-extract.py" --to "$WORK/extracted" "$DATA"/nodes/* 2>"$WORK/said"
finds 'wedding.mkv: this is the version from before it was damaged' "$WORK/said"
for name in wedding later; do
    same "$clip" "$WORK/extracted/$name.mkv"
    same "$WORK/garbage" "$WORK/extracted/$name (2).mkv"
done
same "$WORK/long.mkv" "$WORK/extracted/patched.mkv"
same "$WORK/new" "$WORK/extracted/archive/replaced"
vs_mount

echo "== our history"
restore_and_mount "$WORK/backup"
trash policy "$MNT/our_archive" hold
touch "$MNT/their_archive/ours"
trash policy "$MNT/archive" auto
rm "$MNT/archive/deleted"
equal "our holds" "$(held)" ''

for attempt in first second; do
    echo "== the $attempt salvage"
    salvage_and_mount
    for name in replaced overwritten; do
        same "$WORK/old" "$MNT/archive/$name"
        same "$WORK/new" "$MNT/archive/$name (2)"
        same "$WORK/new" "$MNT/our_archive/$name"
    done
    for name in wedding later; do
        same "$clip" "$MNT/$name.mkv"
        same "$WORK/garbage" "$MNT/$name (2).mkv"
    done
    equal "the holds" "$(held)" 'archive/deleted:policy archive/edited:policy our_archive/overwritten:policy our_archive/replaced:policy'
done

echo "== the trash is emptied, and what was held is still there"
trash empty
release_hold
rm "$MNT/their_archive/ours"
cp "$WORK/old" "$MNT/their_archive/next"
rm "$MNT/their_archive/next"
held | finds their_archive/next:policy
vs_remount
for name in patched "later patched"; do same "$WORK/long.mkv" "$MNT/$name.mkv"; done
vs fsck --verify --mount "$MNT"
trash restore "$MNT/archive/deleted"
same "$WORK/old" "$MNT/archive/deleted"
vs_umount
