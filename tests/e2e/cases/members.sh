#!/usr/bin/env bash
# Disks come and go while films are read: added, emptied, removed; every film stays byte-exact.
. "$(dirname "$0")/../lib.sh"

make_bytes "$WORK/noise.bin" $((9 * CHUNK + 4321))
cp "$(make_video mkv)" "$WORK/film.mkv"

held_by() {
    vs_status ".nodes[] | select(.id == \"$1\") | .fragments"
}
node() {
    timeout "$PATIENCE_S" "$VSTACKFS" node "$@" --mount "$MNT"
}

vs_mount
cp "$WORK"/* "$MNT/inbox/"
for name in noise.bin film.mkv; do published "$MNT/$name"; done
await_full_redundancy
refute node remove n2
grep -q 'vstackfs node drain n2' "$CASE_DIR/said" || fail "no advice: $(cat "$CASE_DIR/said")"

# Without a sixth disk nothing can be emptied; with one it can.
node drain n2
await 60 status_is '.repair.chunks_waiting > 0' true
mkdir "$CASE_DIR/disk6"
node add "$CASE_DIR/disk6" | finds '^n6 is a new node'
await 60 status_is '.nodes[] | select(.id == "n2") | .fragments' 0
reads_back "n2 is empty"
at_least "fragments on the new disk" "$(held_by n6)" 1
node remove n2
equal "who is left" "$(vs_status '[.nodes[].id] | join(" ")')" "n1 n3 n4 n5 n6"
equal "nodes of gc" "$(vs gc --mount "$MNT" --json | jq -r '[.nodes[].id] | join(" ")')" "n1 n3 n4 n5 n6"
await 60 status_is '"\(.state) \(.chunks_degraded)"' "ok 0"
rm -r "$DATA/nodes/n2"
vs_remount
reads_back "n2 was removed"
equal "after a restart" "$(vs_status '[.nodes[].id] | join(" ")')" "n1 n3 n4 n5 n6"

# One that is to be emptied may stay after all.
node drain n3
node use n3
cp "$WORK/noise.bin" "$MNT/again.bin"
equal "stored_as" "$(vattr "$MNT/again.bin" stored_as)" rs:3+2
