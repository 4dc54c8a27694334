#!/usr/bin/env bash
# A download by qBittorrent writes at most 1.3 times the bytes of a copy, from 100 MB on, and ends with the chunks of one.
# limit: 1800
if [ -z "${VS_OWN_NETWORK:-}" ] && [ "$(id -u)" = 0 ]; then
    VS_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../torrent_lib.sh"

at_exit() {
    end_torrent_programs
    umount -l "$DATA"
}
# The kernel does not count writes to a tmpfs, so these are the bytes for the nodes, without metadata and staging.
written_bytes() {
    awk '$1 == "write_bytes:" { print $2 }' "/proc/$(vs_worker_pid "$(vs_pid)")/io"
}

mkdir "$DATA" "$CASE_DIR"/disk{1..5}
mount -t tmpfs -o mode=700 data "$DATA"
disks=()
for disk in "$CASE_DIR"/disk?; do disks+=(--disk "$disk"); done
vs_mount "${disks[@]}"
for megabytes in ${MEGABYTES:-20 500}; do
    name=film-$megabytes.bin
    make_bytes "$WORK/$name" $((megabytes * 1000000))
    before=$(written_bytes)
    cp "$WORK/$name" "$MNT/copy-$name"
    by_copy=$(($(written_bytes) - before))

    rm -rf "$WORK/qb"
    seed "$WORK/$name" $((megabytes * 1000000 / 60))
    qb_start
    before=$(written_bytes)
    qb_add "$MNT"
    await 600 qb_is '.progress == 1'
    end_torrent_programs
    by_download=$(($(written_bytes) - before))
    pieces=$(vattr "$MNT/$name" chunks)
    await "$PATIENCE_S" vattr "$MNT/$name" sha256
    echo "$megabytes MB: a copy writes $by_copy bytes, in $(vattr "$MNT/copy-$name" chunks) chunks; the download $by_download," \
        "in $pieces; with its repack $(($(written_bytes) - before)), in $(vattr "$MNT/$name" chunks)"
    same "$WORK/$name" "$MNT/$name"
    equal "chunks" "$(vattr "$MNT/$name" chunks)" "$(vattr "$MNT/copy-$name" chunks)"
    [ "$megabytes" -lt 100 ] || at_most "bytes written by the download" "$by_download" $((by_copy * 13 / 10))
done
vs_umount
