#!/usr/bin/env bash
# ffprobe of a video on hard disks reads from at most three nodes, and from none once --cache-dir has its probe data. That
# holds for older videos and new ones. The cache is encrypted with the library, and no video needs it.
. "$(dirname "$0")/../lib.sh"

CACHE=$CASE_DIR/cache
VIDEOS_BEFORE=(mp4last mkv avi)
KEY=(--key-file "$WORK/key")

is_described() { [ "$(vs_info "$MNT/$1" .probe_ranges)" -gt 0 ]; }
store() {
    cp "$(make_video "$1")" "$MNT/$1"
    await "$PATIENCE_S" is_described "$1"
}
# mount_with_cache VIDEOS: returns when the walk has found so many.
mount_with_cache() {
    vs_umount
    : >"$DATA/vstackfs.log"
    vs_mount "${KEY[@]}" --cache-dir "$CACHE"
    await "$PATIENCE_S" grep -q "probe data of $1 videos; 0 could" "$DATA/vstackfs.log"
}
nodes_read() { vs_status '[.nodes[] | select(.read_bytes > 0)] | length'; }
probe() {
    equal "what ffprobe says of $1" "$(ffprobe -v error -show_streams "$MNT/$1")" \
        "$(ffprobe -v error -show_streams "$(make_video "$1")")"
}

(umask 077 && make_bytes "$WORK/key" 32)
vs_mount --encrypt "${KEY[@]}"
mkdir "$MNT/folder"
for name in "${VIDEOS_BEFORE[@]}"; do store "$name"; done
mv "$MNT/avi" "$MNT/folder/"
ln -s folder/avi "$MNT/avi"
vs_umount
setfattr -n user.vstack.disk -v hdd "$DATA"/nodes/n?
vs_mount "${KEY[@]}"
probe mp4last
at_most "nodes that one probe reads" "$(nodes_read)" 3

mount_with_cache 3
store ts
mount_with_cache 4
for name in "${VIDEOS_BEFORE[@]}" ts; do probe "$name"; done
equal "nodes that the walk and the probes read" "$(nodes_read)" 0
same "$(make_video mp4last)" "$MNT/mp4last"
refute grep -rq matroska "$CACHE"

# ---- damaged and missing pieces ----
mount_with_cache 4
find "$CACHE/probes" -type f -name '*8000' -exec truncate -s 5000 {} +
find "$CACHE/probes" -type f -name '*8100' -delete
probe mkv
same "$(make_video ts)" "$MNT/ts"
