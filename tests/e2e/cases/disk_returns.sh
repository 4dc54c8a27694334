#!/usr/bin/env bash
# A disk that is absent at the start, or fails later, can be unmounted, and is used again within 10 s of its return.
# `node add` and `node replace` recognise the disks of the library.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts a disk image"

d=$CASE_DIR/d
at_exit() {
    ! mountpoint -q "${d}3" || umount -l "${d}3"
}
attach() {
    mount -o loop "$CASE_DIR/image" "${d}3" 2>>"$CASE_DIR/said" || skip "no loop devices here"
}
# pull: the file system fails as it does when its cable is pulled (EXT4_IOC_SHUTDOWN without a flush of the log).
pull() {
    python3 -c 'import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "${d}3"
}
# uses_all NAME: a new file gets fragments on all five disks.
uses_all() {
    cp "$WORK/video" "$MNT/$1"
    await_full_redundancy
    equal "redundancy of $1" "$(vattr "$MNT/$1" stored_as)" rs:3+2
}
# refused PATTERN ARGUMENT...: a node command that fails without asking for an empty directory.
refused() {
    vs_refused "$1" node "${@:2}" --mount "$MNT"
    vs_refused 'keep its files' node "${@:2}" --mount "$MNT"
}

mkdir "$d"{1,2,3,4,5}
disks=(--disk "${d}1" --disk "${d}2" --disk "${d}3" --disk "${d}4" --disk "${d}5")
truncate -s 200M "$CASE_DIR/image"
mkfs.ext4 -q "$CASE_DIR/image"
attach
make_bytes "$WORK/video" "$MIB"
vs_mount "${disks[@]}"
cp "$WORK/video" "$MNT/first"
vs_umount

# ---- absent at the start ----
umount "${d}3"
vs_mount "${disks[@]}"
node_is n3 down || fail "an absent disk is $(node_state n3)"
cp "$WORK/video" "$MNT/without"
equal "files in the empty mount point" "$(ls -A "${d}3")" ""
attach
await 10 node_is n3 up
uses_all late

# ---- pulled while idle: the mount lets go of it ----
pull
await 10 node_is n3 down
await 10 umount "${d}3"
same "$WORK/video" "$MNT/late"
attach
await 10 node_is n3 up
uses_all pulled

# ---- it returns at the mount point of another disk ----
vs_umount
mv "${d}1" "$CASE_DIR/one"
mv "${d}2" "$CASE_DIR/two"
mv "${d}4" "$CASE_DIR/four"
vs_mount "${disks[@]}"
mv "$CASE_DIR/one" "${d}2"
await 10 node_is n1 up
node_is n2 down || fail "n2 has taken the disk of n1"

# ---- commands ----
refused "holds node n2 of this library, not n4" replace n4 "$CASE_DIR/two"
refused "holds node n5 of this library, which is running" add "${d}5"
vs node replace n2 "$CASE_DIR/two" --mount "$MNT" | finds "n2 is back in .*, with its data"
vs node add "$CASE_DIR/four" --mount "$MNT" | finds "n4 is back in .*, with its data"
equal "states" "$(vs_status '[.nodes[].state] | join(" ")')" "up up up up up"
vs_umount
mv "${d}5" "$CASE_DIR/five"
umount "${d}3"
vs_mount --disk "${d}2"
same "$WORK/video" "$MNT/first" # from n1, and from n2 and n4, whose new paths were recorded
mkdir "${d}5"
vs node replace n5 "${d}5" --mount "$MNT" >/dev/null
refused "holds a former node of this library" add "$CASE_DIR/five"
vs_umount
DATA=$CASE_DIR/other
vs_mount
refused "holds a node of another V-Stack library" add "$CASE_DIR/two"
