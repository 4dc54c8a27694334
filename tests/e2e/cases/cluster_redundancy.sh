#!/usr/bin/env bash
# The leader of the metadata replicas gives a film the form that is set on a mount, and back. It plays while a node
# and a replica are killed and frozen by a drill.
. "$(dirname "$0")/../cluster_lib.sh"

make_bytes "$WORK/film.bin" $((6 * CHUNK + 4321))
film=$MNT/film.bin

stored_as() { # stored_as FORM
    [ "$(vattr "$film" stored_as)" = "$1" ]
}

cl_up
cp "$WORK/film.bin" "$film"
vs redundancy set "$film" replicate:3
await 90 stored_as replicate:3
dd if="$film" iflag=direct bs=1M status=none | cmp - "$WORK/film.bin"
timely await 2 status_is '.repair.chunks_recoded >= 7' true # a new leader counts from 0
vs redundancy set "$film" auto
await 90 stored_as rs:3+2
dd if="$film" iflag=direct bs=1M status=none | cmp - "$WORK/film.bin"
eventually_equal "state" "ok 0" vs_status '"\(.state) \(.chunks_degraded)"'

# A drill that is real, with what is named and with what is drawn.
vs_refused 'playback needs 2; leave out 1=dead' drill --real 1=dead 2=frozen --mount "$MNT"
old=$(meta_pid 2)
cl_drill n1=frozen 2=dead "$film" --seconds 4 --streams 1 --json
jq -e '.faults == ["n1=frozen"] and .replicas == ["2=dead"]' "$CASE_DIR/drill"
timely jq -e .passed "$CASE_DIR/drill"
process_gone "$old" || fail "replica 2 was not killed"
await "$PATIENCE_S" status_is '[.metas[].state, .nodes[].state] | unique | join(" ")' up
cl_drill "$film" --seconds 4 --streams 1 --seed 5
finds -Ex 'metadata replicas: [123]=(dead|frozen)' "$CASE_DIR/drill"
await "$PATIENCE_S" status_is '[.metas[].state] | unique | join(" ")' up
