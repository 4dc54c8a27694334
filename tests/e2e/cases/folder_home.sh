#!/usr/bin/env bash
# Files below a folder with disks=home go to the five home nodes, and stay there while others are rebalanced. A dead home
# node is passed over.
. "$(dirname "$0")/../lib.sh"

# nodes_of FILE...: those that have a fragment.
nodes_of() {
    local file
    for file; do vattr "$file" placement && echo; done | grep -o 'n[0-9]*' | sort -u | xargs
}
record() {
    local n
    for n in {1..6}; do cp "$WORK/clip" "$1$n.bin"; done
}

mkdir "$CASE_DIR"/disk{1..9}
make_bytes "$WORK/clip" $((5 * MIB))
vs_mount --disk="$CASE_DIR"/disk{1..8}
CAMERAS=$MNT/Cameras
mkdir -p "$CAMERAS/door" "$MNT/other"
vs folder "$CAMERAS" disks=home >/dev/null
record "$CAMERAS/door/"
equal "the nodes of the recordings" "$(nodes_of "$CAMERAS"/door/*)" "n1 n2 n3 n4 n5"
equal "their scheme" "$(vattr "$CAMERAS/door/1.bin" stored_as)" rs:3+2
record "$MNT/other/"
nodes_of "$MNT"/other/* | finds 'n6 n7 n8'

# A file that has changed in the second in which a pass begins is left alone anyway.
is_older() { [ "$(date +%s)" -gt "$(stat -c %Z "$MNT/other/6.bin")" ]; }
await "$PATIENCE_S" is_older
vs node add "$CASE_DIR/disk9" --mount "$MNT" >/dev/null
has_moved() { run_workers && nodes_of "$MNT"/other/* | finds n9; }
await "$PATIENCE_S" has_moved
equal "the nodes of the recordings after rebalancing" "$(nodes_of "$CAMERAS"/door/*)" "n1 n2 n3 n4 n5"
finally_is .state ok

lose_disks "$CASE_DIR/disk2"
await "$PATIENCE_S" node_is n2 down
record "$CAMERAS/"
equal "the nodes without n2" "$(nodes_of "$CAMERAS"/*.bin)" "n1 n3 n4 n5 n6"
same "$WORK/clip" "$CAMERAS/6.bin"
