#!/usr/bin/env bash
# Films that nobody watches move from the disks into a bucket; one that is watched comes back, while it plays. What is
# new is on disks first. Without the bucket all films are on the disks again.
# timely: the periodic view report, which comes once a minute
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

film=$MNT/film.bin

# Past the page cache, and without counting as a view.
plays() {
    dd if="$film" iflag=direct,noatime bs=1M status=none | cmp - "$WORK/film.bin"
}
play_on() {
    while [ ! -e "$CASE_DIR/stop" ]; do
        plays || return 1
        moment 99 # a film lasts longer than this, too
    done
}
# stored FILE FORM NODES: each chunk has this form, on nodes whose names match.
stored() {
    [ "$(vattr "$1" stored_as)" = "$2" ] && ! vattr "$1" placement | cut -d ' ' -f 2- | tr ' ' '\n' | finds -Ev "^($3)$"
}
start_player() {
    rm -f "$CASE_DIR/stop"
    play_on &
    player=$!
}
stop_player() {
    touch "$CASE_DIR/stop"
    wait "$player" || fail "the film did not play while it moved"
}
redundancy() {
    vs redundancy "$@"
}

s3_start
cp "$(make_video mkv)" "$WORK/film.bin"
vs_mount
cp "$WORK/film.bin" "$film"
refute redundancy config cold=replicate:1@bucket --mount "$MNT"
vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT" | finds '^n6 is a new node'
await "$PATIENCE_S" vs_info "$film" '.duration_ms > 0'
start_player

redundancy config hot=rs:3+2@disk cold=replicate:1@bucket hot_above=0 cold_at=0 --mount "$MNT" >"$CASE_DIR/said"
await 90 stored "$film" replicate:1 n6
await "$PATIENCE_S" status_is '"\(.state) \(.chunks_degraded)"' "ok 0" # a bucket keeps copies itself

exec {viewer}<"$film"
dd iflag=direct bs=1M count=8 status=none <&"$viewer" >"$CASE_DIR/played"
sleep 3.1 # A view lasts at least a tenth of the video's duration.
timely await 120 stored "$film" rs:3+2 'n[1-5]'
exec {viewer}<&-
stop_player
vs_remount # reports the view
start_player
await "$PATIENCE_S" stored "$film" rs:3+2 'n[1-5]'

mkdir "$MNT/archive"
cp "$WORK/film.bin" "$MNT/new.bin"
stored "$MNT/new.bin" rs:3+2 'n[1-5]' || fail "a new film is not on the disks: $(vattr "$MNT/new.bin" placement)"
redundancy set "$MNT/archive" replicate:1@bucket
cp "$WORK/film.bin" "$MNT/archive/old.bin"
await 60 stored "$MNT/archive/old.bin" replicate:1 n6
same "$WORK/film.bin" "$MNT/archive/old.bin"

redundancy config hot_above=1000 cold_at=500 --mount "$MNT" >"$CASE_DIR/said"
await 90 stored "$film" replicate:1 n6

vs node drain n6 --mount "$MNT"
for file in "$film" "$MNT/new.bin" "$MNT/archive/old.bin"; do
    await 90 stored "$file" rs:3+2 'n[1-5]'
done
stop_player
await 90 status_is '.nodes[] | select(.id == "n6") | .fragments' 0
vs node remove n6 --mount "$MNT"
await "$PATIENCE_S" advice_matches '^cold=replicate:1@bucket: there is no bucket; .* stored as usual'
s3_kill
vs_remount
same "$WORK/film.bin" "$film"
same "$WORK/film.bin" "$MNT/archive/old.bin"
