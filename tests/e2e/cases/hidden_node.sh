#!/usr/bin/env bash
# A mounted disk hides a node. The advice of `status` and of a daemon brings it back, and so do the steps of
# docs/operations/DISK_FAULTS.md. The video needs one of three hidden nodes.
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

# cover N...: mounts other disks over these nodes, and then the library.
cover() {
    for n; do mount --bind "$CASE_DIR/late$n" "$system/disk$n"; done
    vs_mount "${disks[@]}"
}

echo "== one disk is mounted late"
cover 2
await "$PATIENCE_S" remedy_of node_down "^umount $system/disk2\$"
refute remedy_of node_down 'node replace'
reported vs doctor --mount "$MNT" >"$WORK/doctor"
finds 'n2 is hidden' "$WORK/doctor"
refute grep 'replace it' "$WORK/doctor"
refute "$BUILD/vstack-node" --trust-local-users --existing --id n2 --listen 127.0.0.1:0 --data "$system/disk2"
finds 'hides the node there' "$CASE_DIR/said"
cured_by_pasting node_down ^umount
vs_umount

echo "== an empty disk that hides nothing, or only another node, is a replacement"
mv "$system/disk2" "$system/aside"
mkdir "$system/disk2"
for content in nothing "$system/disk1/store.id"; do
    [ "$content" = nothing ] || cp "$content" "$system/disk2"
    cover 2
    await "$PATIENCE_S" remedy_of node_down 'node replace n2'
    refute remedy_of node_down ^umount
    vs_umount
    umount "$system/disk2"
done
rm -r "$system/disk2"
mv "$system/aside" "$system/disk2"

echo "== three disks are mounted late"
cover 1 2 3
for n in 1 2 3; do await "$PATIENCE_S" remedy_of chunks_lost "^umount $system/disk$n\$"; done
cured_by_pasting chunks_lost "^umount $system/disk1"
same "$WORK/video" "$MNT/video"
vs_umount

echo "== they cannot be unmounted"
cover 1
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
