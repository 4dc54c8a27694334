#!/usr/bin/env bash
# What is being recorded can be watched: a growing file is read up to its last byte, in the library and in the inbox;
# ffmpeg records a live stream in parts, with a playlist that is replaced each second, and another one plays it.
# GROW_MIB=N: files of so many MiB.
# limit: 1200
. "$(dirname "$0")/../lib.sh"

command -v ffmpeg >/dev/null || skip "needs ffmpeg"
TV=$MNT/tv
RECORD_S=6
vs_mount -o alias=3600 # a file in the inbox is reopened by its alias
mkdir "$TV"

# record NAME ARGUMENT...: a test picture in real time.
record() {
    local name=$1
    shift
    timeout "$PATIENCE_S" ffmpeg -nostdin -v warning -re -f lavfi -i testsrc=size=320x240:rate=25 -t $RECORD_S \
        -c:v libx264 -preset ultrafast -g 25 "$@" >"$WORK/$name.log" 2>&1
}

# frames INPUT...: how many a player shows; what it complains about goes to $WORK/player.log.
frames() {
    timeout "$PATIENCE_S" ffmpeg -nostdin -v warning -stats "$@" -f null - 2>&1 | tr '\r' '\n' |
        tee -a "$WORK/player.log" | sed -n 's/^frame= *\([0-9]*\).*/\1/p' | tail -n 1
}

record parts -f hls -hls_time 1 -hls_list_size 0 "$TV/live.m3u8" &
parts=$!
record whole -f mpegts -flush_packets 1 "$TV/whole.ts" &
whole=$!
await 10 test -s "$TV/live.m3u8"
await 10 test -s "$TV/whole.ts"
at_least "frames of the live parts" "$(frames -live_start_index 0 -max_reload 1000000 -i "$TV/live.m3u8")" $((25 * RECORD_S))
wait $parts || fail "recording in parts: $(cat "$WORK/parts.log")"
wait $whole || fail "recording a whole: $(cat "$WORK/whole.log")"
equal "what the recorders say" "$(cat "$WORK/parts.log" "$WORK/whole.log")" ""
refute grep -Ei 'error|invalid|corrupt|fail' "$WORK/player.log"
equal "frames of the whole" "$(frames -i "$TV/whole.ts")" $((25 * RECORD_S))

bytes=$((${GROW_MIB:-2} * MIB + 5000))
for how in append write reopen; do
    for path in "$TV/$how.ts" "$TV/$how.log" "$MNT/inbox/inbox-$how.ts"; do
        timeout $((PATIENCE_S + ${GROW_MIB:-2} * 10)) "$ROOT/tests/e2e/growing.py" "$path" "${SEED:-1}" $bytes $how ||
            fail "$how: $path"
    done
done
