#!/usr/bin/env bash
# One of six nodes is lost for ever while films play: no picture stands still, and all redundancy is back in time: ten
# minutes for 10 GiB. REPAIR_MIB: what the films have together; REPAIR_STREAMS: players, each of 8 Mbit/s with a film of its own.
# limit: 3600
# alone: a stalled read fails it
. "$(dirname "$0")/../cluster_lib.sh"
default_timeouts

streams=${REPAIR_STREAMS:-20}
mib=${REPAIR_MIB:-10240}
each=$((mib / streams))
at_least "MiB of each film" $each 8
allowed_s=$((600 * mib / 10240 + 60)) # and a minute until the loss is noticed and all chunks are checked

cl_up --nodes 6 --repair-after 2
for i in $(seq "$streams"); do
    make_bytes "$WORK/film-$i.mkv" $((each * MIB))
    cp "$WORK/film-$i.mkv" "$MNT/"
    [ "$i" -eq 1 ] || rm "$WORK/film-$i.mkv" # the first is compared at the end
done
await 60 status_is .repair.state idle

play_on() { # one report for each half minute
    while [ ! -e "$CASE_DIR/repaired" ]; do
        "$VSTACKFS" bench "$MNT" play --streams "$streams" --minutes 0.5 --file "$MNT"/film-*.mkv --json \
            2>>"$CASE_DIR/vstackfs.err" | jq -c .tests.play >>"$CASE_DIR/played" || return 1
    done
}
play_on &
players=$!
cl_kill9 n2
mv "$DATA/nodes/n2" "$CASE_DIR/n2"
SECONDS=0
await $allowed_s status_is '.repair.chunks_healed > 0 and .chunks_degraded == 0' true
took_s=$SECONDS
touch "$CASE_DIR/repaired"
wait $players || fail "the players ended: $(tail -n 3 "$CASE_DIR/vstackfs.err")"

echo "$mib MiB, $streams players: all redundancy is back after $took_s s"
vs_status '.repair | "\(.chunks_healed) chunks, \(.written_bytes) bytes written, \(.read_bytes) read"'
jq -c '{rebuffers, longest_read_ms, start_p99_ms}' "$CASE_DIR/played"
at_most "bytes read for each that was written" "$(vs_status '.repair | .read_bytes / .written_bytes')" 3.05
at_most "seconds until all redundancy was back" $took_s $allowed_s
equal "pictures that stood still" "$(jq -s 'map(.rebuffers) | add' "$CASE_DIR/played")" 0
reads_back "after the repair"
