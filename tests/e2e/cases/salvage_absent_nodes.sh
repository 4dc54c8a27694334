#!/usr/bin/env bash
# Nodes that were absent during a salvage protect the videos again when they return, and not before.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

leave() {
    local node
    for node in "$@"; do mv "$DATA/nodes/$node" "$CASE_DIR/away/"; done
}

come_back() {
    mv "$CASE_DIR"/away/* "$DATA/nodes/"
}

salvage_without() {
    stop_logged
    leave "$@"
    vs salvage --from "$DATA" --into "$DATA/meta" --set-aside >"$CASE_DIR/salvage.out"
}

# survives_without NODE...: what status and safe promise holds at once.
survives_without() {
    local file
    await "$PATIENCE_S" status_is '[.chunks_lost, .chunks_degraded] | add' 0
    redundant_storage
    reported vs safe "$MNT/videos" >/dev/null
    vs_umount
    leave "$@"
    vs_mount
    for file in "$WORK"/*; do
        same "$file" "$MNT/videos/${file##*/}"
        same "$file" "$MNT/videos/copies/${file##*/}"
    done
    vs_umount
    come_back
    vs_mount
}

mkdir "$CASE_DIR/away"
for n in $(seq 12); do make_bytes "$WORK/$n" $((2 * INLINE + n)); done
vs_mount
mkdir -p "$MNT/videos/copies"
setfattr -n user.vstack.redundancy -v replicate:3 "$MNT/videos/copies"
cp "$WORK"/* "$MNT/videos/"
cp "$WORK"/* "$MNT/videos/copies/"

# They are back at the first mount.
salvage_without n4 n5
come_back
vs_mount
survives_without n1 n2

# A second salvage; they return while the library is mounted, after the hold was released.
salvage_without n1 n3
vs_mount
refute reported vs safe "$MNT/videos" >/dev/null
vs gc --yes --mount "$MNT" >/dev/null
come_back
survives_without n4 n5
