#!/usr/bin/env bash
# A node that was removed from a cluster holds the third fragment. Salvage does not claim success
# while nothing serves that node, and the command that it prints makes the video readable.
. "$(dirname "$0")/../cluster_lib.sh"
plain_http "it starts a node by hand"

make_bytes "$WORK/video" $((3 * INLINE))
cl_up --metas 1 --allow-faults
cp "$WORK/video" "$MNT/"
cl_kill9 n1
# The repair must not rebuild that fragment, so it gets only two intact ones.
for url in $(jq -er '.nodes[] | select(.id == "n2" or .id == "n3") | .url' "$DATA/cluster.json"); do
    curl -sSf --noproxy '*' -m "$PATIENCE_S" -o /dev/null -X PUT -d '{"corrupt":{}}' "$url/faults"
done
vs node drain n1 --cluster "$DATA/cluster.json" >/dev/null
await "$PATIENCE_S" vs node remove n1 --force --cluster "$DATA/cluster.json"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
cl_down
rm -r "$DATA"/nodes/n[23] "$DATA/metas/1"

refute vs salvage --from "$DATA" --into "$DATA/metas/1" --id 1 >"$CASE_DIR/salvage.out"
read -ra arguments < <(sed -n 's/.*LOST: .* vstack-node \(.*\) URL$/\1/p' "$CASE_DIR/salvage.out")
cl_up --degraded
"$VSTACK_NODE" --trust-local-users "${arguments[@]}" "$(jq -r '.metas[0].url' "$DATA/cluster.json")" >"$CASE_DIR/n1.log" 2>&1 &
daemon=$!
await "$PATIENCE_S" cmp "$WORK/video" "$MNT/video"
kill $daemon
wait $daemon
cl_down
