#!/usr/bin/env bash
# A snapshot of the system disk brings back an earlier release with its metadata. It can use neither upgraded disks nor an
# upgraded bucket, so the newer videos are recovered.
# limit: 3600
. "$(dirname "$0")/../releases_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

RELEASES=${RELEASES:-d29d0aa7 a7aa1efd 0dce9303}
node_files() { find "$WORK/$release" "$CASE_DIR/s3" -type f -exec cksum {} + | sort; }

make_bytes "$WORK/video" "$MIB"
s3_start
for release in $RELEASES; do
    echo "== $release"
    use_release "$release"
    DATA=$CASE_DIR/$release VSTACKFS=$OLD/vstackfs
    mkdir -p "$WORK/$release"/d{1..4}
    nodes=(--disk="$WORK/$release"/d{1..4} --disk "s3://films/$release" --endpoint "$ENDPOINT" --credentials "$KEYS")
    vs_mount "${nodes[@]}"
    cp "$WORK/video" "$MNT/old"
    stop_logged
    cp -a "$DATA" "$WORK/snapshot"

    VSTACKFS=$NEW/vstackfs
    vs_mount
    cp "$WORK/video" "$MNT/wedding"
    stop_logged
    node_files >"$WORK/before"

    rm -r "$DATA"
    mv "$WORK/snapshot" "$DATA"
    VSTACKFS=$OLD/vstackfs
    # It may mount without any node.
    if vs --data "$DATA" "$MNT" >/dev/null; then
        equal "usable nodes" "$(vs_status '[.nodes[] | select(.state != "down")] | length')" 0
        vs_umount
    fi
    node_files | diff "$WORK/before" -

    VSTACKFS=$NEW/vstackfs
    vs recover --yes --data "$DATA" "${nodes[@]}" >/dev/null
    vs_mount
    same "$WORK/video" "$MNT/wedding"
    vs_umount
done
