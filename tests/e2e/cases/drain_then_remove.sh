#!/usr/bin/env bash
# A node can be removed as soon as it is empty, although its last heartbeat still counts fragments, and not before.
# shellcheck source=tests/e2e/cluster_lib.sh
. "$(dirname "$0")/../cluster_lib.sh"

fragments_of() {
    curl -fsS "$(jq -r --arg id "$1" '.nodes[] | select(.id == $id) | .url' "$DATA/cluster.json")/health" | jq -e .fragments
}
is_empty() {
    [ "$(fragments_of "$1")" -eq 0 ]
}

cl_up --nodes 8 --metas 1
make_bytes "$WORK/video" $((8 * CHUNK))
cp "$WORK/video" "$MNT/video"
vs wait "$MNT/video"

for id in n1 n2 n3; do
    vs node drain $id --cluster "$DATA/cluster.json"
    await "$PATIENCE_S" is_empty $id
    vs node remove $id --cluster "$DATA/cluster.json"
done

# Five nodes remain, so the fragments of this one cannot move.
vs node drain n4 --cluster "$DATA/cluster.json"
vs_refused 'n4 still holds [1-9]' node remove n4 --cluster "$DATA/cluster.json"
same "$WORK/video" "$MNT/video"
cl_down
