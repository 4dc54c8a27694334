#!/usr/bin/env bash
# In a cluster, a drain keeps the originals during a deletion hold and says so. The removed node is
# marked, and accepts nothing from restored metadata until `node use`.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

cluster=(--cluster "$DATA/cluster.json")

restore_cluster() {
    await "$PATIENCE_S" is_logged
    cl_down
    cp "$WORK/cluster.json" "$DATA/cluster.json"
    vs restore "$WORK/backup" --into "$DATA/metas/1" --id 1 --set-aside >"$WORK/said"
    cl_up
}

make_bytes "$WORK/video" $((3 * INLINE))
cl_up --metas 1 --nodes 6
cp "$WORK/video" "$MNT/a.ts"
await_full_redundancy
vs backup "$WORK/backup" --mount "$MNT"
cp "$DATA/cluster.json" "$WORK/cluster.json"
restore_cluster

node=$(vs_status '.nodes | max_by(.fragment_bytes) | .id')
directory=$(jq -r ".nodes[] | select(.id == \"$node\") | .data" "$DATA/cluster.json")
before=$(fragments_on "$node")
names_hold node drain "$node" --wait "${cluster[@]}"
names_hold node remove "$node" "${cluster[@]}"
names_hold status "${cluster[@]}"
at_least "fragments on the draining node" "$(fragments_on "$node")" "$before"

release_hold
await "$PATIENCE_S" status_is ".nodes[] | select(.id == \"$node\") | .fragments" 0
await "$PATIENCE_S" vs node remove "$node" "${cluster[@]}"
exists "$directory/removed"

restore_cluster
await "$PATIENCE_S" node_is "$node" readonly
cp "$WORK/video" "$MNT/b.ts"
equal "fragments on the removed node" "$(fragments_on "$node")" 0
vs node use "$node" "${cluster[@]}"
absent "$directory/removed"
await "$PATIENCE_S" node_is "$node" up
same "$WORK/video" "$MNT/a.ts"
