#!/usr/bin/env bash
# In a cluster, --wait follows a scrub and a drain, and fails for a drain that no node has space for.
# shellcheck source=tests/e2e/cluster_lib.sh
. "$(dirname "$0")/../cluster_lib.sh"

cl_up --nodes 5 --metas 1
make_bytes "$MNT/video" $((12 * MIB))
vs wait "$MNT/video"
vs scrub --wait --mount "$MNT"

status=0
vs node drain n2 --wait --cluster "$DATA/cluster.json" || status=$?
equal "exit status of a blocked drain" $status 3
finds 'the work is incomplete: no spare disk' <"$CASE_DIR/vstackfs.err"

mkdir "$CASE_DIR/spare"
vs node add "$CASE_DIR/spare" --cluster "$DATA/cluster.json"
vs node drain n2 --wait --cluster "$DATA/cluster.json" | finds 'n2 is empty'
vs node remove n2 --cluster "$DATA/cluster.json"
cl_down
