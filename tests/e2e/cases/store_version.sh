#!/usr/bin/env bash
# From cluster format 10 on, store.id has a version that earlier programs refuse. tests/e2e/long/rollback_program.sh runs them.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# versions_are VERSION: both copies, on every node.
versions_are() {
    local file
    for file in "$DATA"/nodes/*/store.id; do
        [ "$(od -An -tu2 -j4 -N2 "$file" | xargs) $(od -An -tu2 -j4100 -N2 "$file" | xargs)" = "$1 $1" ] || return 1
    done
}

make_bytes "$WORK/video" "$MIB"

echo "== a cluster keeps the way back until its format is raised"
VSTACK_MAX_FORMAT=9 cl_up
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
versions_are 2
cl_down
cl_up
mkdir "$MNT/folder"
await "$PATIENCE_S" versions_are 3
cl_down

echo "== an embedded library has it from its start, and so does a new disk"
DATA=$CASE_DIR/embedded
vs_mount
versions_are 3
mkdir "$DATA/nodes/added"
vs node add "$DATA/nodes/added" --mount "$MNT" >/dev/null
await "$PATIENCE_S" versions_are 3
vs_umount
