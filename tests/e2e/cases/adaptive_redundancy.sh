#!/usr/bin/env bash
# A film is given another form, and back, while it plays, byte-exact; kill -9 in the middle does no harm.
# What comes into a folder gets the form that is set for the folder.
. "$(dirname "$0")/../lib.sh"

make_bytes "$WORK/film.bin" $((24 * CHUNK + 4321))
film=$MNT/film.bin

# Past the page cache, so that each round reads the stores.
plays() {
    dd if="$film" iflag=direct bs=1M status=none | cmp - "$WORK/film.bin"
}
play_on() {
    while plays; do
        echo round >>"$WORK/rounds"
        [ ! -e "$WORK/stop" ] || return 0
    done
    return 1
}
stored_as() { # stored_as FILE FORM
    [ "$(vattr "$1" stored_as)" = "$2" ]
}
redundancy() {
    timeout "$PATIENCE_S" "$VSTACKFS" redundancy "$@"
}

vs_mount
cp "$WORK/film.bin" "$film"
redundancy get "$film" | finds '^auto'
play_on &
player=$!

redundancy set "$film" replicate:3
await 90 stored_as "$film" replicate:3
redundancy set "$film" auto
await 90 stored_as "$film" rs:3+2
await "$PATIENCE_S" status_is '.repair.chunks_recoded >= 50' true
touch "$WORK/stop"
wait "$player" || fail "the film did not play while it was recoded"
at_least "rounds played" "$(wc -l <"$WORK/rounds")" 1

# Killed with some of the chunks recoded: the next mount goes on.
redundancy set "$film" replicate:3
# The conversion takes a fraction of a second, so this polls faster than `await`.
seen=$(timeout "$PATIENCE_S" python3 -c 'import os, sys, time
while (scheme := os.getxattr(sys.argv[1], "user.vstack.stored_as")) == b"rs:3+2":
    time.sleep(0.002)
print(scheme.decode())' "$film")
vs_kill9
timely equal "scheme before the kill" "$seen" mixed
vs_mount
plays
await 90 stored_as "$film" replicate:3
finally_is .repair.state idle # all is counted
plays

# What cannot be done is refused, and says why.
refute redundancy set "$film" rs:8+4
grep -q '12 disks' "$CASE_DIR/said" || fail "no reason: $(cat "$CASE_DIR/said")"
refute redundancy set "$film" replicate:1
refute redundancy set "$film" three
refute redundancy get "$WORK/film.bin"
redundancy get "$film" | finds '^replicate:3'

mkdir -p "$MNT/loved/old"
redundancy set "$MNT/loved" replicate:3
recoded=$(vs_status .repair.chunks_recoded)
cp "$WORK/film.bin" "$MNT/loved/old/film.bin"
redundancy get "$MNT/loved/old/film.bin" | finds '^replicate:3, set for .*/loved$'
equal "a new film's form" "$(vattr "$MNT/loved/old/film.bin" stored_as)" replicate:3
mkdir -p "$MNT/inbox/loved/old"
cp "$WORK/film.bin" "$MNT/inbox/loved/old/second.bin"
await 30 test -e "$MNT/loved/old/second.bin"
equal "a form for the inbox" "$(vattr "$MNT/loved/old/second.bin" stored_as)" replicate:3
equal "recoded chunks" "$(vs_status .repair.chunks_recoded)" "$recoded"
same "$WORK/film.bin" "$MNT/loved/old/film.bin"

# The rules are settings of the store, and outlast a restart.
refute redundancy config cold_at=2000 --mount "$MNT"
grep -q 'cold_at must not be higher' "$CASE_DIR/said" || fail "no reason: $(cat "$CASE_DIR/said")"
refute redundancy config cold=rs:8+4 --mount "$MNT"
refute redundancy config warm=3 --mount "$MNT"
redundancy config cold=replicate:3 cold_days=14 --mount "$MNT" | finds '^cold=replicate:3 '
mkdir "$MNT/other"
cp "$WORK/film.bin" "$MNT/other/film.bin"
await 90 stored_as "$MNT/other/film.bin" replicate:3
vs_remount
equal "settings" "$(redundancy config --json --mount "$MNT" | jq -c '[.cold, .cold_days, .hot_above]')" '["replicate:3",14,1000]'
redundancy config cold=auto --mount "$MNT"
await 90 stored_as "$MNT/other/film.bin" rs:3+2

# Copies survive what the usual form survives.
await "$PATIENCE_S" status_is '"\(.state) \(.chunks_degraded)"' "ok 0"
vs_umount
mv "$DATA/nodes/n1" "$CASE_DIR/n1"
mv "$DATA/nodes/n4" "$CASE_DIR/n4"
vs_mount --repair-after 3600
plays
same "$WORK/film.bin" "$MNT/loved/old/film.bin"
