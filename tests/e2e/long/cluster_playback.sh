#!/usr/bin/env bash
# Two of five nodes are frozen while a film plays: no read takes 250 ms longer than the longest one before.
# vstackfs nodes says which ones are avoided.
# alone: a stalled read fails it
. "$(dirname "$0")/../cluster_lib.sh"
default_timeouts

SECONDS_EACH=9
make_bytes "$WORK/film" $((SECONDS_EACH * 6 * MIB))
cl_up --metas 0
cp "$WORK/film" "$MNT/film"

# Nodes that the mount avoids: silent, or down by their health.
avoided() {
    vs nodes --json --mount "$MNT" | jq -er '[.nodes[] | select(.breaker != "closed" or .state == "down") | .id] | sort | join(" ")'
}

for pair in "n1 n3" "n2 n5" "n4 n5"; do
    read -r a b <<<"$pair"
    cl_remount
    python3 "$ROOT/tests/e2e/play.py" "$MNT/film" "$WORK/film" 4 $SECONDS_EACH "$(node_pid "$a")" "$(node_pid "$b")" \
        >"$CASE_DIR/longest" || fail "the film did not play with $pair frozen"
    read -r before after <"$CASE_DIR/longest"
    echo "$pair frozen: longest read $after ms, $before ms before"
    at_most "ms of the longest read with $pair frozen" "$after" $((before + 250 * ${LIMIT_FACTOR:-1}))
    equal "avoided nodes" "$(avoided)" "$pair"
    cl_signal CONT "$a" "$b"
    await "$PATIENCE_S" cl_states_are "up up up up up"
done
same "$WORK/film" "$MNT/film"
cl_down
