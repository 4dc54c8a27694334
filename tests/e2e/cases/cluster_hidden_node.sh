#!/usr/bin/env bash
# A mounted disk hides a node of a cluster. The advice of `status` brings it back, and so does the other path of
# docs/operations/DISK_FAULTS.md.
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it mounts directories over others"

node=$DATA/nodes/n2 view=$CASE_DIR/view

# edit FILTER: of cluster.json.
edit() {
    jq "$1" "$DATA/cluster.json" >"$WORK/cluster.json"
    cp "$WORK/cluster.json" "$DATA/cluster.json"
}

is_hidden() {
    await "$PATIENCE_S" remedy_of node_down "^umount $node\$"
    refute remedy_of node_down 'node replace'
}

mkdir "$CASE_DIR/late" "$view"
make_bytes "$WORK/video" $((CHUNK + 1))
cl_up --metas 1
cp "$WORK/video" "$MNT/video"
cl_down

echo "== the remedies of the status"
mount --bind "$CASE_DIR/late" "$node"
cl_up --degraded
is_hidden
paste_remedy node_down ^umount
cured_by_pasting node_down '^vstackfs up'

echo "== the node is on top, so the one below is only a copy"
cl_kill9 n2
cp "$node/store.id" "$CASE_DIR/late"
mount --bind "$CASE_DIR/late" "$node"
await "$PATIENCE_S" has_problem node_down
refute remedy_of node_down ^umount
rm "$CASE_DIR/late/store.id"
is_hidden
cl_down

echo "== a list of machines has the directory, as in a cluster from setup"
edit '.nodes[1].data = ""'
cl_daemons --degraded
jq -n --arg path "$node" '{disks: [{id: "n2", path: $path}]}' >"$DATA/machines.json"
cl_mount "$MNT"
is_hidden
rm "$DATA/machines.json"
vs umount "$MNT"
cl_down

echo "== another path"
mount --bind --make-private "$DATA/nodes" "$view"
edit ".nodes[1].data = \"$view/n2\""
cl_up
cl_kill9 n1 n3
same "$WORK/video" "$MNT/video"
cl_down
