#!/usr/bin/env bash
# A node is created only in an empty directory on a disk of its own, and `node remove` calls a directory deletable only if it
# holds nothing but the removed node. A library that has lost protection to a shared or a small disk is degraded, and the
# advice restores it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
need_root "it mounts disk images"

D=$CASE_DIR/disks
at_exit() {
    unmount_small_disks "$D"/*
}
node_paths() {
    vs_status '[.nodes[].path] | join(" ")' | sed "s|$D/||g"
}
# removal_says NODE SENTENCE
removal_says() {
    vs node drain "$1" --wait --mount "$MNT" >/dev/null
    equal "the removal of $1" "$(vs node remove "$1" --mount "$MNT")" "$2"
}

for n in 1 2 3 4 5 6; do
    small_disk "$D/$n" 400M
    setfattr -n user.vstack.disk -v ssd "$D/$n"
done
for n in 1 2 3 4 5; do mkdir "$D/$n/.node" "$D/$n/Shows"; done
make_bytes "$WORK/video" $((2 * CHUNK))
disks=(--disk "$D/1" --disk "$D/2" --disk "$D/3" --disk "$D/4" --disk "$D/5")

# ---- a disk stands for its hidden node ----
vs_refused 'is the mount point of the library' --data "$DATA" --disk "$MNT" "$MNT"
vs_mount --disk "$D/1/.node" "${disks[@]:2}"
cp "$WORK/video" "$MNT/"
vs_remount "${disks[@]}"
equal "nodes" "$(node_paths)" "1/.node 2/.node 3/.node 4/.node 5/.node"
vs_refused 'holds node n2 of this library, which is running' node add "$D/2" --mount "$MNT"
vs_umount
vs_refused 'was in use, but its metadata is missing' --data "$CASE_DIR/other" "${disks[@]}" "$MNT"

# The empty mount point of an absent disk becomes no node, and the disk is used when it arrives.
mount -t tmpfs absent "$D/3"
vs_mount "${disks[@]}"
equal "files below an absent disk" "$(ls -A "$D/3")" ""
umount "$D/3"
await "$PATIENCE_S" status_is .state ok

# ---- directories that become no node ----
mkdir "$D/6/Backup" "$MNT/disk" "$WORK/bound"
vs_refused 'is not empty: it has Backup' node add "$D/6" --mount "$MNT"
rmdir "$D/6/Backup"
vs_refused "is inside the library $MNT" node add "$MNT/disk" --mount "$MNT"
mount -t tmpfs disk "$MNT/disk"
vs_refused "is inside the library $MNT" node add "$MNT/disk" --mount "$MNT"
umount "$MNT/disk"
refute "$BUILD/vstack-node" --trust-local-users --id n1 --listen 127.0.0.1:0 --data "$MNT/disk"
finds 'is inside the library' "$CASE_DIR/said"
mount --bind "$MNT/disk" "$WORK/bound"
vs_refused "is inside the library" node add "$WORK/bound" --mount "$MNT"
umount "$WORK/bound"
if command -v mergerfs >/dev/null; then
    mergerfs "$D/6" "$WORK/bound"
    vs_refused 'is in the mergerfs pool' node add "$WORK/bound" --mount "$MNT"
    umount "$WORK/bound"
else
    echo "mergerfs is not installed: a pool is not tried"
fi
equal "files in the library" "$(ls -A "$MNT/disk")" ""

# ---- a second node around a hidden one, as version 1.0 created it ----
vs node add "$D/6" --mount "$MNT"
vs node drain n1 --wait --mount "$MNT"
vs_umount
mv "$D"/6/* "$D/2"
vs_mount "${disks[@]}"
equal "nodes" "$(node_paths)" "1/.node 2/.node 3/.node 4/.node 5/.node 2"
vs node use n1 --mount "$MNT"
await "$PATIENCE_S" status_is '"\(.state) \(.cause) \(.tolerates.disks)"' "degraded shared_disk 1"
advice_matches 'n2 and n6 share a disk'
cured_by_pasting shared_disk 'node drain n6'
rmdir "$D/2/Shows"
removal_says n6 "n6 was removed; keep its directory, which also holds .node"
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "ok 2"

# ---- what may be deleted ----
mkdir "$D"/6/{a,b,c}
for dir in a b c; do vs node add "$D/6/$dir" --domain six --mount "$MNT"; done
removal_says n7 "n7 was removed; its directory may be deleted"
mkdir "$D/6/b/lost+found"
cp "$WORK/video" "$D/6/b/lost+found/#12"
removal_says n8 "n8 was removed; keep its directory, which also holds lost+found"
vs node drain n9 --wait --mount "$MNT"
vs_umount
mount --bind "$D/4/.node" "$D/6/c" # Another node's disk has come up in its place.
vs_mount
equal "the removal of n9" "$(vs node remove n9 --mount "$MNT")" "n9 was removed"
umount "$D/6/c"

# ---- a replacement that is too small ----
for n in 1 2 3 4; do cp "$WORK/video" "$MNT/$n"; done
vs_umount
rm -r "$D/3/.node"
small_disk "$D/small" 12M
vs_mount
at_least "the bytes of n3" "$(vs_status '.nodes[2].stored_bytes')" $((5 * 2 * CHUNK / 3))
python3 "$ROOT/tests/e2e/terminal.py" 'see=[y/N]' $'key=\n' -- \
    bash -c '! "$@"' - "$VSTACKFS" node replace n3 "$D/small" --mount "$MNT"
vs_refused 'add --yes' node replace n3 "$D/small" --mount "$MNT"
equal "files on the small disk" "$(ls -A "$D/small")" ""
"$VSTACKFS" node replace n3 "$D/small" --yes --mount "$MNT" </dev/null 2>"$WORK/warning"
finds 'is too small' "$WORK/warning"
await "$PATIENCE_S" advice_matches 'n3 is full.*their repair has no space.*vstackfs node add /'
mkdir "$D/6/d"
vs node add "$D/6/d" --mount "$MNT"
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "ok 2"
same "$WORK/video" "$MNT/4"
