#!/usr/bin/env bash
# A node that joined a cluster fills up by itself, also when the leader of the metadata replicas is killed
# on the way.
. "$(dirname "$0")/../cluster_lib.sh"

make_bytes "$WORK/film.bin" $((40 * CHUNK + 4321))

cl_up
cp "$WORK/film.bin" "$MNT/"
mkdir "$CASE_DIR/more"
vs node add "$CASE_DIR/more" --cluster "$DATA/cluster.json"
await 60 status_is '.repair.chunks_moved > 0' true
cl_kill9_metas "$(cl_leader)"
await 90 status_is "$EQUALLY_FULL" true
cl_remount
reads_back "all nodes hold the same"
await 60 status_is .chunks_degraded 0
