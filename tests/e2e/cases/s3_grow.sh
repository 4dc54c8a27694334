#!/usr/bin/env bash
# A store grows from one disk to a disk and a bucket, and back, while its film plays.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

film=$MNT/film.bin
play_on() {
    while [ ! -e "$CASE_DIR/stop" ]; do
        dd if="$film" iflag=direct,noatime bs=1M status=none | cmp - "$WORK/film.bin" || return 1
        moment 99 # a film lasts longer than this, too
    done
}
stored_as() { [ "$(vattr "$1" stored_as)" = "$2" ]; }

s3_start
make_bytes "$WORK/film.bin" $((6 * CHUNK + 4321))
mkdir "$CASE_DIR/disk"
vs_mount --disk "$CASE_DIR/disk"
cp "$WORK/film.bin" "$film"
equal "on one disk" "$(vattr "$film" stored_as)" replicate:1
play_on &
player=$!

vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT" | finds '^n2 is a new node'
await 90 stored_as "$film" replicate:2
cp "$WORK/film.bin" "$MNT/second.bin"
equal "on both" "$(vattr "$MNT/second.bin" stored_as)" replicate:2

vs node drain n2 --mount "$MNT"
cp "$WORK/film.bin" "$MNT/third.bin" # New films need no second store any more.
equal "on the disk" "$(vattr "$MNT/third.bin" stored_as)" replicate:1
await 90 stored_as "$film" replicate:1
await 90 stored_as "$MNT/second.bin" replicate:1
await 90 status_is '.nodes[] | select(.id == "n2") | .fragments' 0
vs node remove n2 --mount "$MNT"
touch "$CASE_DIR/stop"
wait "$player" || fail "the film did not play while the store changed"
s3_kill
cp "$WORK/film.bin" "$MNT/fourth.bin"
vs_remount
for file in film second third fourth; do
    same "$WORK/film.bin" "$MNT/$file.bin"
done
