#!/usr/bin/env bash
# A node command that fails has changed nothing: in a cluster of `up`, and in one whose daemons are started by hand.
. "$(dirname "$0")/../handmade_lib.sh"

states() {
    vs nodes --json --cluster "$FILE" | jq -er '[.nodes[] | "\(.id) \(.state)"] | sort | join(" ")'
}
node() {
    vs node "$@" --cluster "$FILE"
}
refused() { # PATTERN ARGUMENT...
    vs_refused "$1" node "${@:2}" --cluster "$FILE"
}

mkdir "$WORK/new" "$WORK/full"
touch "$WORK/full/video.mkv"
make_bytes "$WORK/video" 300000

# ---- by hand ----
hm_cluster
cp "$WORK/video" "$MNT/video"
cp "$FILE" "$WORK/before.json"
hm_kill9 n5
eventually_equal "nodes" "n1 up n2 up n3 up n4 up n5 down" states
refused "vstack-node --id n6 .*--data $WORK/new --cluster $CLUSTER --metas $METAS --trust-local-users; then run: vstackfs node remove n5" replace n5 "$WORK/new"
refused "nothing was changed.*vstack-node --id n6" add "$WORK/new"
refused 'n1 is in use' remove n1
eventually_equal "nodes" "n1 up n2 up n3 up n4 up n5 down" states
same "$WORK/before.json" "$FILE"
equal "daemons" "$(our_node_pids | wc -l)" 7

# The printed steps work, with a copy of cluster.json under any name.
hm_url n6
hm_node n6
FILE=$WORK/before.json
node remove n5
node drain n4
eventually_equal "nodes" "n1 up n2 up n3 up n4 draining n5 gone n6 up" states
node use n4
same "$WORK/video" "$MNT/video"
vs_umount
hm_kill9 meta-{1,2,3} n{1,2,3,4,6}

# ---- of `up` ----
DATA=$CASE_DIR/up FILE=$CASE_DIR/up/cluster.json
cl_up --metas 1 --nodes 3
cp "$WORK/video" "$MNT/video"
cl_kill9 n2 n3
eventually_equal "nodes" "n1 up n2 down n3 down" states
refused 'is not empty' replace n3 "$WORK/full"
refused 'domain' replace n3 "$WORK/new" --domain 'not a name'
mkdir "$DATA/log/n4.log" # so that the new node cannot be started
refused 'cannot start node n4' replace n3 "$WORK/new"
rmdir "$DATA/log/n4.log"
eventually_equal "nodes" "n1 up n2 down n3 down" states
equal "nodes in cluster.json" "$(jq -r '[.nodes[].id] | join(" ")' "$FILE")" "n1 n2 n3"

# The new disk is mounted where the old one was.
rm -r "$DATA/nodes/n3"
mkdir "$DATA/nodes/n3"
refused 'is the directory of node n3' add "$DATA/nodes/n3"
node replace n3 "$DATA/nodes/n3" | finds '^n3 is now n4 in '
eventually_equal "nodes" "n1 up n2 down n3 gone n4 up" states
same "$WORK/video" "$MNT/video"
cl_down
