#!/usr/bin/env bash
# In a cluster, too, `vstackfs fsck` names the part of a film whose fragments are gone from three nodes, and the film is
# whole once it is copied in anew; wrong bytes are found by the nodes themselves.
. "$(dirname "$0")/../cluster_lib.sh"
plain_http "it deletes fragments without a ticket, and starts a node by hand"

FILM=$MNT/wedding.mkv

fsck_is() { # CODE PATTERN ARGUMENT...
    local want=$1 pattern=$2 got=0
    shift 2
    timeout "$PATIENCE_S" "$VSTACKFS" fsck "$MNT" "$@" >"$CASE_DIR/said" 2>&1 || got=$?
    [ $got -eq "$want" ] && grep -Eq -- "$pattern" "$CASE_DIR/said"
}
fsck_says() {
    fsck_is "$@" || fail "fsck $*: $(cat "$CASE_DIR/said")"
}
url_of() {
    jq -er ".nodes[] | select(.id == \"$1\") | .url" "$DATA/cluster.json"
}

cl_up
cp "$(make_video mkv)" "$WORK/wedding.mkv"
cp "$WORK/wedding.mkv" "$FILM"
cl_stored_as "$FILM" rs:3+2
await "$PATIENCE_S" vs_info "$FILM" .time_map # made in the background; without it fsck reports bytes, not times
await "$PATIENCE_S" fsck_is 0 '^1 file checked: no problems found$'

# The newest chunk of the film with large fragments; their names differ by their number.
for name in $(curl -sS "$(url_of n1)/list" | tac); do
    head=$(curl -sSI "$(url_of n1)/chunk/$name" | tr -d '\r')
    grep -q '^X-Vstack-Record: .*kind=rs.*name=wedding.mkv' <<<"$head" || continue
    [ "$(awk 'tolower($1) == "content-length:" { print $2 }' <<<"$head")" -lt 500000 ] || break
done
# A lost fragment is made again within moments, so three must be gone at the same time.
gone=()
for n in n1 n3 n4; do gone+=("$(url_of $n)/chunk/$(curl -sS "$(url_of $n)/list" | grep "^${name%%.*}")"); done
film_is_lost() {
    curl -sS --parallel --parallel-immediate -X DELETE "${gone[@]}"
    [ "$(vs_info "$FILM" .state)" = lost ]
}
await 20 film_is_lost
cl_remount
refute cmp "$WORK/wedding.mkv" "$FILM"
fsck_says 4 "^$FILM 00:00:[0-9]{2}-00:00:[0-9]{2}  is lost$"
cp "$WORK/wedding.mkv" "$MNT/inbox/"
await 20 absent_in "$MNT/inbox" wedding.mkv
same "$WORK/wedding.mkv" "$FILM"
await "$PATIENCE_S" fsck_is 0 'no problems found$'

# After a crash the node would check its newest files, and have them repaired before fsck sees the damage.
pid=$(node_pid n2)
kill -TERM "$pid"
gone_within "$PATIENCE_S" "$pid"
await "$PATIENCE_S" node_is n2 down
"$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n2" $((4 * MIB)) >"$CASE_DIR/damage.log"
# Without its own scrub, which could have the damage repaired before fsck sees it.
"$VSTACK_NODE" --trust-local-users --id n2 --listen "$(url_of n2 | sed 's|http://||')" --data "$DATA/nodes/n2" --scrub-rate 0 \
    --cluster "$(jq -r .cluster "$DATA/cluster.json")" --metas "$(jq -r '[.metas[].url] | join(",")' "$DATA/cluster.json")" \
    >"$CASE_DIR/n2.log" 2>&1 </dev/null &
await "$PATIENCE_S" cl_states_are "up up up up up"
fsck_says 3 "^$FILM (has [0-9]+ damaged fragments|00:[0-9:-]+  at risk$)" --verify
await 60 fsck_is 0 'no problems found$' --verify

# Without metadata nothing can be said of any file, and that is said at once.
for i in $(seq 20); do echo "$i" >"$MNT/note-$i.nfo"; done
default_timeouts cl_remount
cl_kill9_metas 1 2 3
began=$SECONDS
fsck_says 1 'Host is down'
timely at_most "seconds until fsck gives up" $((SECONDS - began)) $((2 * DOWN_S))
