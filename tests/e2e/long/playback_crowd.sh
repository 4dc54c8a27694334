#!/usr/bin/env bash
# mpv plays on while one node is killed and another one frozen, and its sound never stops. Three players go on while
# 500 programs look at the films of the same mount at once, and the mount keeps to its memory.
# alone: a stalled read fails it
. "$(dirname "$0")/../cluster_lib.sh"
default_timeouts
command -v mpv >/dev/null || skip "mpv is not installed"

cl_up --metas 0
for n in 1 2 3; do
    ffmpeg -nostdin -v error -stream_loop 9 -i "$(make_video mkv)" -c copy "$WORK/film-$n.mkv"
    cp "$WORK/film-$n.mkv" "$MNT/"
done
cl_remount

# mpv says this, too, when the sound has come to its end.
sound_stopped() { sed '/audio draining/,$d' "$WORK/mpv.log" | grep -i underrun; }
played_until() { tr '\r' '\n' <"$WORK/mpv.log" | grep "AV: 00:0$1" >/dev/null; }

mpv --no-config -v --vo=null --ao=null --start=0:30 --length=60 "$MNT/film-1.mkv" >"$WORK/mpv.log" 2>&1 &
mpv=$!
await 60 played_until 0:35
cl_kill9 n1
await 60 played_until 0:50
cl_signal STOP n2
wait $mpv || fail "mpv ended with an error: $(tail -n 3 "$WORK/mpv.log")"
played_until 1:29 || fail "mpv did not play to the end: $(tail -n 3 "$WORK/mpv.log")"
refute sound_stopped
cl_signal CONT n2

cl_remount -o cache=256M
"$VSTACKFS" bench "$MNT" play --streams 3 --minutes 1 --json --file "$MNT"/film-*.mkv >"$WORK/play.json" &
players=$!
plays() { [ "$(vs_status .reads.streams.playback)" -ge 3 ]; }
await 60 plays
for i in $(seq 500); do echo "$MNT/film-$((i % 3 + 1)).mkv"; done |
    xargs -P 500 -n 1 ffprobe -v error -show_entries format=duration -of csv=p=0 | sort | uniq -c >"$WORK/said" &
crowding=$!
most=0
while kill -0 "$players" 2>>"$CASE_DIR/said"; do
    now=$(vs_status .reads.cache_bytes)
    most=$((now > most ? now : most))
done
wait "$players" || fail "the players failed"
wait "$crowding" || fail "a probe failed"
equal "answers of 500 probes" "$(awk '{ print $1 }' "$WORK/said")" 500
equal "pictures that stood still" "$(jq .tests.play.rebuffers "$WORK/play.json")" 0
at_most "bytes in the cache" "$most" $((256 * MIB))
jq -c .tests.play "$WORK/play.json"
cl_down
