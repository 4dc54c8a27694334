#!/usr/bin/env bash
# A drill: films play while stores are dead, frozen, slow or lie; others who read see the right bytes;
# nothing is repaired; more than films can miss is refused; the drill ends with its command.
. "$(dirname "$0")/../lib.sh"

for i in 1 2 3 4; do make_bytes "$WORK/film$i.mkv" $((3 * CHUNK)); done
vs_mount --repair-after 1
cp "$WORK"/* "$MNT/inbox/"
for i in 1 2 3 4; do published "$MNT/film$i.mkv"; done
await_full_redundancy
finally_is .repair.state idle
healed=$(vs_status .repair.chunks_healed)

logged() { [ "$(grep -c "$1" "$DATA/vstackfs.log")" -eq "$2" ]; } # logged PATTERN COUNT
drills=0

run_drill() { # FAULTS
    local drill
    # shellcheck disable=SC2086  # words
    reported vs drill $1 --seconds 3 --seed 7 --json --mount "$MNT" >"$CASE_DIR/drill.json" &
    drill=$! drills=$((drills + 1))
    await 10 logged 'drill: reads on this mount' $((2 * drills))
    reads_back "during the drill '$1'"
    wait $drill || fail "the drill '$1' failed: $(cat "$CASE_DIR/drill.json" "$CASE_DIR/vstackfs.err")"
}

for faults in "n1=dead n2=frozen" ""; do
    run_drill "$faults"
    jq -e '.passed == (.tests.play.rebuffers == 0) and .seed == 7 and .reads_of_faulty_stores > 0 and .reads_failed == 0' \
        "$CASE_DIR/drill.json" >"$CASE_DIR/said" || fail "the drill '$faults' said $(cat "$CASE_DIR/drill.json")"
    timely equal "playback stalls in the drill '$faults'" "$(jq .tests.play.rebuffers "$CASE_DIR/drill.json")" 0
done
equal "found damaged, degraded, repaired" "$(vs_status '"\(.bad_fragments) \(.chunks_degraded) \(.repair.chunks_healed)"')" "0 0 $healed"

vs_refused 'without n1, n2, n3 4 files' drill n1=dead n2=wrong n3=frozen --mount "$MNT"
vs_refused 'no node n9' drill n9=dead --mount "$MNT"

# One that is killed leaves nothing behind: the next one can begin.
"$VSTACKFS" drill n5=frozen --streams 1 --seconds 120 --mount "$MNT" >"$CASE_DIR/said" &
drill=$!
is_playing() { find "/proc/$drill/fd" -lname "$MNT/film*" | finds .; }
await 10 is_playing
grep -q 'treat node n5 as frozen' "$DATA/vstackfs.log"
vs_refused 'a drill is already running' drill n1=dead --mount "$MNT"
kill -KILL $drill
refute wait $drill
await 10 logged 'drill: finished' $((drills + 1))
