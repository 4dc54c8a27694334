#!/usr/bin/env bash
# Another program fills the disk of three metadata replicas and five nodes. Writes get ENOSPC, files can be read and
# removed, every daemon starts there, and writing resumes when space is freed. Then one replica has a full disk and
# no reserve: the others go on without it, and it catches up by itself.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

SMALL=$CASE_DIR/small
small_disk "$SMALL" 700M
make_bytes "$WORK/video" $((2 * CHUNK))
cl_daemons --metas 3
cl_down
for dir in metas nodes; do # `vstackfs up` itself needs space for cluster.json
    mv "$DATA/$dir" "$SMALL"
    mkdir "$DATA/$dir"
    mount --bind "$SMALL/$dir" "$DATA/$dir"
done
cl_up
for name in kept first second; do cp "$WORK/video" "$MNT/$name"; done

check_full() { # FILE_TO_REMOVE
    no_space mkdir "$MNT/folder"
    no_space cp "$WORK/video" "$MNT/new"
    await "$PATIENCE_S" status_is '"\(.state) \(.metadata_full)"' "degraded true"
    dd if="$MNT/kept" iflag=direct bs=1M status=none | cmp - "$WORK/video"
    rm "$MNT/$1"
}
fill_disk "$SMALL"
check_full first
cl_kill9_all
force_umount "$MNT"
fill_disk "$SMALL"
cl_up
await "$PATIENCE_S" status_is .waiting_to_be_collected 0 # The removed file must not free space later.
fill_disk "$SMALL"
check_full second
free_disk "$SMALL"
await "$PATIENCE_S" cp "$WORK/video" "$MNT/after"
same "$WORK/video" "$MNT/after"

# ---- one replica without a reserve ---------------------------------------------------------------

# Its disk is too small for a reserve, and has too little space to preallocate the logs.
own=$DATA/metas/1
cl_kill9_metas 1
rm "$own"/reserve.*
mv "$own" "$WORK/replica"
mkdir "$own"
mount -t tmpfs -o size=32M replica "$own"
cp -a "$WORK/replica/." "$own"
fallocate -l $(($(stat -f -c '%a * %S' "$own") - 3 * MIB)) "$own/filler"
cl_up
pid=$(meta_pid 1)

rename_until_blocked() {
    fill_disk "$own"
    for _ in $(seq 10); do mv "$MNT/after" "$MNT/renamed" && mv "$MNT/renamed" "$MNT/after" || return; done
    grep -q 'the reserve is used up' "$DATA/log/meta-1.log"
}
await "$PATIENCE_S" rename_until_blocked
await "$PATIENCE_S" cp "$WORK/video" "$MNT/meanwhile"
await "$PATIENCE_S" status_is '.metas[0].full' true
free_disk "$own"
await "$PATIENCE_S" status_is '.metadata_full | tostring' false
cl_kill9_metas 2 # now nothing is decided without replica 1
cp "$WORK/video" "$MNT/last"
for name in meanwhile last; do same "$WORK/video" "$MNT/$name"; done
refute process_gone "$pid"
cl_down
