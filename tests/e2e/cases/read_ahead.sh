#!/usr/bin/env bash
# A player has more than 25 s buffered while it reads at the pace of a film; probes and copies beside it do not take
# them away; and the stores are asked for hardly more than what is read.
. "$(dirname "$0")/../lib.sh"

RATE=1000000 # bytes per second: 8 Mbit/s

reads() { vs_status ".reads.$1"; }
buffered() { [ "$(reads buffered_ms_min)" -gt "$1" ]; }

# ratio WHAT LIMIT COMMAND...: bytes from the stores for each byte that the kernel got meanwhile. What hedges and
# probes of stores cost has a limit of its own.
ratio() {
    local what=$1 limit=$2 from to
    shift 2
    from=$(reads 'bytes_from_stores - .reads.bytes_extra') to=$(reads bytes_delivered)
    "$@"
    at_most "bytes from stores per byte read, $what" \
        "$(awk "BEGIN { print ($(reads 'bytes_from_stores - .reads.bytes_extra') - $from) / ($(reads bytes_delivered) - $to) }")" "$limit"
}

# play FILE: read as a player does until $WORK/rush exists, then the rest at once. In the background only.
play() {
    exec python3 - "$1" "$WORK/rush" $RATE <<'PY'
import os, sys, time
fd, rush, rate = os.open(sys.argv[1], os.O_RDONLY), sys.argv[2], int(sys.argv[3])
start, got = time.monotonic(), 0
while piece := os.read(fd, 65536):
    got += len(piece)
    if not os.path.exists(rush):
        time.sleep(max(0, start + got / rate - time.monotonic()))
PY
}

seeks() {
    python3 - "$1" <<'PY'
import os, random, sys
random.seed(1)
fd = os.open(sys.argv[1], os.O_RDONLY)
size = os.fstat(fd).st_size
for _ in range(200):
    os.pread(fd, 1 << 20, random.randrange(size - (1 << 20)))
PY
}

stays_buffered() {
    local sum=0 looks=0 until=$((SECONDS + 8)) # two chunks are played meanwhile
    while [ $SECONDS -lt $until ]; do
        sum=$((sum + $(reads buffered_ms_mean))) looks=$((looks + 1))
        moment 20
    done
    at_least "ms buffered while the film plays on, mean" $((sum / looks)) 25000
}

play_and_look() {
    play "$MNT/film.bin" &
    await 60 buffered 25000
    timely stays_buffered
    touch "$WORK/rush"
    wait $!
    rm "$WORK/rush"
}

vs_mount
make_bytes "$MNT/film.bin" $((240 * MIB))
make_bytes "$MNT/long.bin" $((300 * MIB))
for c in mkv mp4last ts avi; do cp "$(make_video $c)" "$MNT/$c"; done
vs_remount

ratio "a film that is played" 1.05 play_and_look
equal "what was prefetched and never read" "$(reads bytes_never_read)" 0
ratio "200 seeks" 1.5 seeks "$MNT/long.bin"

echo "-- probes and a copy beside a player, in a small cache"
vs_umount
vs_mount -o cache=256M
play "$MNT/film.bin" &
player=$!
await 60 buffered 15000
probes_and_a_copy() {
    local c pids=()
    for c in mkv mp4last ts avi mkv mp4last ts avi; do
        ffprobe -v error -show_streams "$MNT/$c" >/dev/null &
        pids+=($!)
    done
    cat "$MNT/long.bin" >/dev/null
    for c in "${pids[@]}"; do wait "$c" || return 1; done
}
probes_and_a_copy &
beside=$!
keeps_its_buffer() {
    local now least=99999
    while kill -0 "$beside" 2>>"$CASE_DIR/said"; do
        # while a slow probe counts as a player, too, the least is not that of the player
        now=$(vs_status '.reads | if .streams.playback == 1 then .buffered_ms_min else 99999 end')
        least=$((now < least ? now : least))
    done
    at_least "ms buffered beside them" "$least" 5000
}
timely keeps_its_buffer
wait "$beside" || fail "a probe or the copy failed"
at_most "bytes in the cache" "$(reads cache_bytes)" $((256 * MIB))
kill "$player"
wait "$player" || :
