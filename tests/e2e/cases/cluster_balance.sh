#!/usr/bin/env bash
# A node that joined a cluster fills up by itself, also when the leader of the metadata replicas is killed
# on the way.
. "$(dirname "$0")/../cluster_lib.sh"

# Whole files move, so each must be small against 5 % of a disk.
for i in $(seq 80); do make_bytes "$WORK/video$i.bin" $((CHUNK / 2 + i)); done

cl_up
cp "$WORK"/* "$MNT/"
mkdir "$CASE_DIR/more"
vs node add "$CASE_DIR/more" --cluster "$DATA/cluster.json"
await 60 status_is '.repair.chunks_moved > 0' true
cl_kill9_metas "$(cl_leader)"
await 90 status_is '.repair | .state == "idle" and .chunks_to_move == 0' true
# The interrupted moves may have left copies on their sources and targets, which only an audit removes.
vs gc --yes --mount "$MNT"
await 90 status_is "$EQUALLY_FULL" true
reads_back "all nodes hold the same"
await 60 status_is .chunks_degraded 0
