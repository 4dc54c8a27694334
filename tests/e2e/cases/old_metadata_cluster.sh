#!/usr/bin/env bash
# Replicas that were rolled back together, or emptied, refuse every change, and change nothing on the nodes.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../fence_lib.sh"
plain_http "it starts a replica by hand"

cluster_says() { # FILTER VALUE
    [ "$({ vs status --json --cluster "$DATA/cluster.json" || :; } | jq -r "$1")" = "$2" ] # It fails unless the state is ok.
}

# refuses_changes: the leader notices by itself, without a mount.
refuses_changes() {
    await "$PATIENCE_S" cluster_says .cause metadata_old
    cluster_says '.advice | test("vstackfs recover")' true
    vs_refused 'older than node n[1-5].*vstackfs recover' --cluster "$DATA/cluster.json" --data "$WORK/mount" "$MNT"
    refute vs node drain n1 --cluster "$DATA/cluster.json"
    cl_down
    node_data "$DATA/nodes" | diff "$WORK/before" -
}

make_bytes "$WORK/video" $((3 * INLINE))
cl_up --metas 3
echo notes >"$MNT/notes"
await "$PATIENCE_S" is_logged
copy_frozen "$DATA/metas" "$WORK/old" "$(meta_pid 1)" "$(meta_pid 2)" "$(meta_pid 3)"
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
cl_down
node_data "$DATA/nodes" >"$WORK/before"

echo "== all replicas are rolled back"
swap_in "$WORK/old" "$DATA/metas"
cl_daemons
refuses_changes
swap_back "$DATA/metas"

echo "== a drill with salvaged replicas"
mv "$DATA/metas" "$WORK/current"
for id in 1 2 3; do vs salvage --from "$DATA" --into "$DATA/metas/$id" --id $id >"$WORK/said"; done
cl_up
same "$WORK/video" "$MNT/video"
await_snapshot_time
cl_down
node_data "$DATA/nodes" | diff "$WORK/before" -
swap_back "$DATA/metas"
cl_up
same "$WORK/video" "$MNT/video"
mkdir "$MNT/folder"
has_no_hold
cl_down

echo "== a sole replica is emptied"
DATA=$CASE_DIR/sole
cl_up --metas 1
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
cl_down
node_data "$DATA/nodes" >"$WORK/before"
rm -r "$DATA/metas/1"
mkdir "$DATA/metas/1"
url=$(jq -r '.metas[0].url' "$DATA/cluster.json")
"$VSTACK_META" --trust-local-users --id 1 --listen "${url#*://}" --data "$DATA/metas/1" --cluster "$(jq -r .cluster "$DATA/cluster.json")" \
    >"$WORK/empty.log" 2>&1 &
await "$PATIENCE_S" curl -fsS --noproxy '*' "$url/health"
kill $!
wait $!
cl_daemons
refuses_changes

echo "== the remedy, as printed"
cl_daemons
recover_and_start() {
    confirm_remedy metadata_old recover
    cl_up
}
STATUS_OF=$DATA/cluster.json cured_by metadata_old recover_and_start
same "$WORK/video" "$MNT/video"
