#!/usr/bin/env bash
# Nodes that behave badly on purpose: a film is read back whole while one of five corrupts and one hangs; a
# slow node is slow until its fault is cleared; a real drill ends all that it began; a cluster that was not
# asked to make faults refuses.
# shellcheck source=tests/e2e/cluster_lib.sh
. "$(dirname "$0")/../cluster_lib.sh"

film=$(make_video mkv)
cl_up --allow-faults --metas 0
cp "$film" "$MNT/film.mkv"
cl_stored_as "$MNT/film.mkv" rs:3+2

url() { jq -er ".nodes[] | select(.id == \"$1\") | .url" "$DATA/cluster.json"; }
# hits NODE KIND: requests that a fault of it concerned.
hits() { curl -sS -m "$PATIENCE_S" "$(url "$1")/faults" | jq -er ".$2.hits"; }
faults() { curl -sSf -m "$PATIENCE_S" -o "$CASE_DIR/faults" -X PUT -d "$2" "$(url "$1")/faults"; }

# fault ID PROFILE
fault() { vs node fault "$@" --cluster "$DATA/cluster.json"; }

corrupted=0 hung=0
for pair in "1 2" "4 3"; do
    read -r one two <<<"$pair"
    default_timeouts cl_remount
    faults "n$one" '{"corrupt":{}}'
    faults "n$two" '{"hang":{}}'
    same "$film" "$MNT/film.mkv"
    corrupted=$((corrupted + $(hits "n$one" corrupt))) hung=$((hung + $(hits "n$two" hang)))
    equal "said" "$(fault "n$one" clear; vs node fault "n$two" clear --mount "$MNT")" "n$one: normal"$'\n'"n$two: normal"
done
at_least "answers with a wrong byte" $corrupted 1
at_least "requests that hung" $hung 1

# By name, and what cannot be.
equal "said" "$(fault n2 high-latency)" "n2: high-latency"
equal "health" "$(curl -sS -m "$PATIENCE_S" "$(url n2)/health" | jq -r .faults)" high-latency
taken=$(curl -sS -m "$PATIENCE_S" -o "$CASE_DIR/list" -w '%{time_total}' "$(url n2)/list")
at_least "ms of a delayed request" "$(awk "BEGIN { print int($taken * 1000) }")" 200
vs_refused 'one of normal, high-latency' node fault n2 slow --cluster "$DATA/cluster.json"
vs_refused 'no node n9' node fault n9 loss --cluster "$DATA/cluster.json"

# A drill that is real: n1 is killed and started again, n4 answers with wrong bytes, a film plays.
fault n2 clear >"$CASE_DIR/said"
pids() { jq -c '[.nodes[].pid]' "$DATA/cluster.json"; }
before=$(pids) old=$(node_pid n1)
await "$PATIENCE_S" cl_states_are "up up up up up"
cl_drill n1=dead n4=wrong "$MNT/film.mkv" --seconds 5 --streams 2 --json
jq -e .real "$CASE_DIR/drill"
timely jq -e '.passed and .rebuilt_bytes > 0' "$CASE_DIR/drill"
refute test "$(pids)" = "$before"
process_gone "$old" || fail "n1 was not killed"
equal "faults of n4 after the drill" "$(curl -sS -m "$PATIENCE_S" "$(url n4)/faults" | jq -r .profile)" normal

# Its command is killed while n3 is frozen: n3 goes on.
"$VSTACKFS" drill --real n3=frozen "$MNT/film.mkv" --seconds 60 --mount "$MNT" >"$CASE_DIR/said" &
drill=$!
state_of() { [ "$(awk '/^State:/ { print $2 }' "/proc/$(node_pid "$1")/status")" = "$2" ]; }
await 20 state_of n3 T
helper=$(pgrep -P $drill) # It ends the faults, and keeps the mount busy until it exits.
kill -KILL $drill
await 20 state_of n3 S
for pid in $drill "$helper"; do await "$PATIENCE_S" process_gone "$pid"; done
grep -q -- '--allow-faults' "$DATA/log/n2.log" || fail "the log of n2 does not say that it may make faults"
cl_down

cl_up
vs_refused 'start it with --allow-faults' node fault n2 failure --cluster "$DATA/cluster.json"
same "$film" "$MNT/film.mkv"
cl_down
