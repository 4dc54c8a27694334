#!/usr/bin/env bash
# The steps of docs/operations/OPERATIONS.md, "A mounted disk hides a node". The video needs one of the hidden nodes.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts directories over others"

at_exit() {
    for dir in $(our_mounts); do [ "$dir" = "$MNT" ] || umount -l "$dir"; done
}

system=$CASE_DIR/system
disks=()
for n in 1 2 3 4 5; do disks+=(--disk "$system/disk$n"); done
mkdir -p "$system"/disk{1..5} "$CASE_DIR"/late{1..3} "$CASE_DIR/view"
make_bytes "$WORK/video" $((CHUNK + 1))
vs_mount "${disks[@]}"
cp "$WORK/video" "$MNT/video"
vs_umount

echo "== three disks are mounted late"
for n in 1 2 3; do mount --bind "$CASE_DIR/late$n" "$system/disk$n"; done
vs_mount "${disks[@]}"
refute cat "$MNT/video" >/dev/null

echo "== the hidden nodes are attached"
mount --bind --make-private "$system" "$CASE_DIR/view"
for n in 1 2 3; do vs node add "$CASE_DIR/view/disk$n" --mount "$MNT"; done
same "$WORK/video" "$MNT/video"

echo "== their data moves to the disks"
for n in 1 2 3; do
    vs node add "$system/disk$n" --mount "$MNT"
    vs node drain "n$n" --wait --mount "$MNT"
    vs node remove "n$n" --mount "$MNT"
done
umount "$CASE_DIR/view"
vs_umount
vs_mount "${disks[@]}"
same "$WORK/video" "$MNT/video"
vs_umount
