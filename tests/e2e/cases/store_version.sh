#!/usr/bin/env bash
# store.id has a version that the programs before 1.3 refuse. tests/e2e/long/rollback_program.sh runs them.
. "$(dirname "$0")/../cluster_lib.sh"

echo "== the leader of a cluster raises it"
cl_up
mkdir "$MNT/folder"
await "$PATIENCE_S" store_versions_are 4
cl_down

echo "== an embedded library has it from its start, and so does a new disk"
DATA=$CASE_DIR/embedded
vs_mount
store_versions_are 4
mkdir "$DATA/nodes/added"
vs node add "$DATA/nodes/added" --mount "$MNT" >/dev/null
await "$PATIENCE_S" store_versions_are 4
vs_umount
