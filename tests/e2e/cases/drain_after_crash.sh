#!/usr/bin/env bash
# A crash interrupts a write to the metadata log, and the next mount continues that log. The fragments of that write belong
# to no chunk, and must not keep a drain from finishing.
. "$(dirname "$0")/../cluster_lib.sh"

n1_fragments() { curl -fsS "$(jq -r '.nodes[] | select(.id == "n1") | .url' "$DATA/cluster.json")/list" | wc -l; }
n1_has_more_than() { [ "$(n1_fragments)" -gt "$1" ]; }

cl_up --nodes 5 --metas 1
mkdir "$CASE_DIR/spare"
vs node add "$CASE_DIR/spare" --cluster "$DATA/cluster.json"
make_bytes "$WORK/video" $((CHUNK + 1000))
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
cl_down
cl_up # This start writes a snapshot for the new node, so the next one needs none.
mkdir "$MNT/before"
finally_is .metadata_copy_lag_ms 0 # The snapshot is written too, and the old one is deleted.

before=$(n1_fragments)
cl_signal STOP n2 n3 n4 n5 n6
mkdir "$MNT/interrupted"
await "$PATIENCE_S" n1_has_more_than "$before"
cl_kill9_all

cl_up
timeout "$PATIENCE_S" "$VSTACKFS" node drain n1 --wait --cluster "$DATA/cluster.json" | finds 'n1 is empty'
vs node remove n1 --cluster "$DATA/cluster.json"
same "$WORK/video" "$MNT/video"
cl_down
