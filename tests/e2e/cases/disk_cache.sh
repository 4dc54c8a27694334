#!/usr/bin/env bash
# A mount whose stores are far away, with a read cache on its own disk: a film that was played comes from there, also
# after kill -9 and a scan of the library; damaged files of the cache, and a full disk, change no byte.
# shellcheck source=tests/e2e/cluster_lib.sh
. "$(dirname "$0")/../cluster_lib.sh"

CACHE=$CASE_DIR/cache
FILM=$((24 * MIB))

# on_nodes PROFILE: from now on all nodes are so.
on_nodes() {
    local node
    for node in 1 2 3 4 5; do vs node fault "n$node" "$1" --cluster "$DATA/cluster.json" >>"$CASE_DIR/said"; done
}

mount_it() { cl_mount "$MNT" --cache-dir "$CACHE" --cache-size 100M "$@"; }

# play_until_cached BYTES: the video stays open until the cache has so much, since it is filled only for open files.
play_until_cached() {
    local fd
    exec {fd}<"$MNT/film"
    "$ROOT/tests/e2e/paced_cat.py" 6 <&$fd | cmp - "$WORK/film" || fail "the video has other bytes, or none"
    await "$PATIENCE_S" cache_has "$1"
    exec {fd}<&-
}

cache_has() { [ "$(vs_status .disk_cache.bytes)" -ge "$1" ]; }
cache() { vs_status ".disk_cache.$1"; }

make_bytes "$WORK/film" "$FILM"
cl_daemons --allow-faults
mount_it
cp "$WORK/film" "$MNT/film"
for i in $(seq 8); do make_bytes "$MNT/other-$i" "$FILM"; done
vs_umount

echo "-- played once over a slow line"
on_nodes high-latency
mount_it
play_until_cached "$FILM"

echo "-- played again, while no store answers, after kill -9"
vs_kill9
timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT" 2>>"$CASE_DIR/said" || force_umount "$MNT"
on_nodes failure
mount_it
await "$PATIENCE_S" cache_has "$FILM"
play_until_cached "$FILM"
at_least "bytes that the stores did not have to send" "$(cache bytes_saved)" "$FILM"
equal "bytes from the stores" "$(vs_status .reads.bytes_from_stores)" 0

echo "-- a scan of 192 MiB does not push it out"
on_nodes normal
slow_reads=0
for i in $(seq 8); do
    began_us=${EPOCHREALTIME/./}
    cat "$MNT/other-$i" >/dev/null
    [ $((${EPOCHREALTIME/./} - began_us)) -lt 2000000 ] || slow_reads=$((slow_reads + 1))
done
at_most "bytes in the cache" "$(cache bytes)" $((100 * MIB))
# A read that lasts READ_PACE_NS may count as playback, and the cache has space for only two such files besides the video.
timely at_most "files that were scanned as slowly as a player reads" $slow_reads 2
[ $slow_reads -le 2 ] || play_until_cached "$FILM"
vs_umount
on_nodes failure
mount_it
await "$PATIENCE_S" cache_has "$FILM"
same "$WORK/film" "$MNT/film"

echo "-- wrong bits in every file are found, and nobody gets them"
vs_umount
on_nodes normal
python3 - "$CACHE" <<'PY'
import os, sys
for name in os.listdir(sys.argv[1]):
    if len(name) == 32:
        with open(os.path.join(sys.argv[1], name), "r+b") as f:
            f.seek(os.path.getsize(f.name) // 2)
            byte = f.read(1)[0]
            f.seek(-1, 1)
            f.write(bytes([byte ^ 16]))
PY
mount_it
await "$PATIENCE_S" cache_has "$FILM"
same "$WORK/film" "$MNT/film"
at_least "damaged files" "$(cache corrupt_files)" 5
finds '^vstack_mount_disk_cache_bytes ' <"$MNT/.vstack/metrics"
vs status --mount "$MNT" | finds -E "cache +$CACHE: up"

echo "-- who else uses it, and what cannot be meant"
other=(--cluster "$DATA/cluster.json" --data "$CASE_DIR/other.data")
mkdir -p "$CASE_DIR/other" "$CASE_DIR/full" "$CASE_DIR/open"
touch "$CASE_DIR/full/letter"
chmod 777 "$CASE_DIR/open"
mounts_without() { # DIRECTORY REASON
    vs "${other[@]}" --cache-dir "$1" "$CASE_DIR/other" | finds 'without --cache-dir'
    vs umount "$CASE_DIR/other"
    finds "$2" "$CASE_DIR/other.data/vstackfs.log"
}
mounts_without "$CACHE" 'in use by another mount'
mounts_without "$CASE_DIR/full" 'is not a read cache'
mounts_without "$CASE_DIR/open" 'is writable by other users'
equal "the directories that were not used" "$(find "$CASE_DIR"/{full,open} -mindepth 1 -printf %P)" letter
vs_refused 'below the mount point' "${other[@]}" --cache-dir "$CASE_DIR/other/cache" "$CASE_DIR/other"
vs_refused 'requires --cache-dir' "${other[@]}" --cache-size 1G "$CASE_DIR/other"
equal "files that others may read" "$(find "$CACHE" -type f -perm /077)" ""
vs_umount

echo "-- a disk that is full"
if [ "$(id -u)" -eq 0 ] && mkdir "$CASE_DIR/small" && mount -t tmpfs -o size=24M,mode=700 none "$CASE_DIR/small"; then
    CACHE=$CASE_DIR/small
    mount_it
    play_until_cached $((8 * MIB))
    at_most "bytes in the cache" "$(cache bytes)" $((24 * MIB))
    vs_umount
    umount "$CASE_DIR/small"
else
    echo "not tested: a full disk needs root and a tmpfs"
fi
cl_down
