#!/usr/bin/env bash
# In a cluster, a warning reaches mounts and replicas, and the leader drains a disk that reports its own failure.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../smart_lib.sh"

disk=$CASE_DIR/disk
at_exit() {
    [ ! -e "$DATA/cluster.json" ] || "$VSTACKFS" down --dir "$DATA" >/dev/null
    ! mountpoint -q "$disk" || umount -l "$disk"
}
cluster_has() {
    [ "$(vs nodes --json --cluster "$DATA/cluster.json" | jq -r "$1")" = "$2" ]
}

smart_disk "$disk"
cl_up --metas 1 --nodes 4
vs node add "$disk" --mount "$MNT"
await "$PATIENCE_S" status_is .new_files_stored_as rs:3+2
make_bytes "$WORK/video" $((2 * CHUNK))
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" cluster_has '.nodes[4] | "\(.serial) \(.fragments > 0)"' "SN-disk true"

smart_report "$disk" 3 true
await "$PATIENCE_S" status_is .cause disk_failing
await "$PATIENCE_S" cluster_has '.advice | test("SN-disk.*from 2 to 3")' true
vs node acknowledge n5 --mount "$MNT"
await "$PATIENCE_S" cluster_has .state ok

mkdir "$CASE_DIR/spare"
vs node add "$CASE_DIR/spare" --mount "$MNT"
smart_report "$disk" 3 false
await "$PATIENCE_S" cluster_has '.nodes[4] | "\(.state) \(.fragments)"' "draining 0"
same "$WORK/video" "$MNT/video"
cl_down
