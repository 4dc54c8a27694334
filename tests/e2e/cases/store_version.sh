#!/usr/bin/env bash
# From cluster format 10 on, store.id has a version that earlier programs refuse. tests/e2e/long/rollback_program.sh runs them.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

make_bytes "$WORK/video" "$MIB"

echo "== a cluster keeps the way back until its format is raised"
VSTACK_MAX_FORMAT=9 cl_up
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
store_versions_are 2
cl_down
cl_up
mkdir "$MNT/folder"
await "$PATIENCE_S" store_versions_are 3
cl_down

echo "== an embedded library has it from its start, and so does a new disk"
DATA=$CASE_DIR/embedded
vs_mount
store_versions_are 3
mkdir "$DATA/nodes/added"
vs node add "$DATA/nodes/added" --mount "$MNT" >/dev/null
await "$PATIENCE_S" store_versions_are 3
vs_umount
