#!/usr/bin/env bash
# A disk that is mounted over the directory of a running mount, node or replica is never written to. With --existing an
# empty mount point does not become a library.
. "$(dirname "$0")/../node_lib.sh"
need_root "it mounts directories over others"

# contents DIR: names, times and bytes.
contents() {
    (cd "$1" && find . -printf '%p %s %T@\n' | sort && find . -type f -print0 | sort -z | xargs -0r xxh128sum -q)
}
# cover DIR: mount $disk over DIR.  uncover DIR: unmount it, and check that it is unchanged.
cover() {
    before=$(contents "$disk")
    mount --bind "$disk" "$1"
}
uncover() {
    umount "$1"
    equal "the disk that was mounted over $1" "$(contents "$disk")" "$before"
}
at_exit() {
    daemon_end
    for dir in $(our_mounts); do [ "$dir" = "$MNT" ] || umount -l "$dir"; done
}

make_bytes "$WORK/video" $((CHUNK + 1))
disk=$CASE_DIR/disk
vs_mount
cp "$WORK/video" "$MNT/old"
vs_umount
mv "$DATA" "$disk"

# ---- the mount ----
vs_refused 'holds no library; is its disk mounted' --existing --data "$DATA" "$MNT"
absent "$DATA"
mkdir "$DATA"
vs_refused 'holds no library; is its disk mounted' -o existing "$DATA" "$MNT"
equal "files in the empty mount point" "$(ls -A "$DATA")" ""

vs_mount --cache-dir "$CASE_DIR/cache"
pid=$(vs_pid)
exec {log}<"$DATA/vstackfs.log"
cover "$DATA"
mount --bind "$disk" "$CASE_DIR/cache"
kill -HUP "$pid" # reopens the log
cp "$WORK/video" "$MNT/new"
dd if=/dev/zero of="$MNT/staged" bs=4k count=1 seek=100 status=none
same "$WORK/video" "$MNT/new"
await "$PATIENCE_S" grep -q 'a disk was mounted over it' "/proc/$BASHPID/fd/$log"
exec {log}<&-
vs_umount
umount "$CASE_DIR/cache"
uncover "$DATA"
vs_mount --existing
same "$WORK/video" "$MNT/new"

# The metadata has a disk of its own.
disk=$CASE_DIR/disk/meta
cover "$DATA/meta"
cp "$WORK/video" "$MNT/newer"
vs_umount
uncover "$DATA/meta"

mount --bind "$CASE_DIR/disk" "$DATA"
vs_mount --existing
same "$WORK/video" "$MNT/old"
vs_umount
umount "$DATA"

# ---- vstack-meta ----
mkdir "$CASE_DIR/meta"
daemon_start "vstack-meta 1" "$BUILD/vstack-meta" --trust-local-users --id 1 --listen 127.0.0.1:0 --data "$CASE_DIR/meta"
cover "$CASE_DIR/meta"
daemon_stop # writes the memtables to new files
uncover "$CASE_DIR/meta"

# ---- vstack-node ----
disk=$CASE_DIR/disk/nodes/n1
node_start
cover "$NODE_DATA"
equal "put" "$(node_put "$(node_key 1)" "$WORK/video")" 201
daemon_stop
uncover "$NODE_DATA"
