#!/usr/bin/env bash
# import, export and mirror with ext4, XFS and btrfs; btrfs snapshots; SnapRAID's files; a move that frees no space.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
. "$(dirname "$0")/../file_systems_lib.sh"
command -v snapraid >/dev/null || skip "snapraid is missing (package snapraid)"

at_exit() {
    unmount_small_disks "$WORK"/{ext4,xfs,btrfs}
}
# imported FILTER ARGUMENT...
imported() {
    { "$VSTACKFS" import --json "${@:2}" 2>"$WORK/warnings" || :; } | jq -c "$1"
}
SKIPPED='[.complete, .copied, ([.skipped[].path | sub(".*/"; "")] | sort)]'

vs_mount
redundant_storage
for type in ext4 xfs btrfs; do
    small_disk "$WORK/$type" 400M $type
    [ $type != btrfs ] || btrfs property set "$WORK/btrfs" compression zstd
    mkdir "$MNT/$type"
    copy_both_ways "$WORK/$type" "$MNT/$type" posix >/dev/null
done
getfattr -n btrfs.compression "$WORK/btrfs/source/note" >/dev/null

# ---- one folder on two disks, with SnapRAID ----

mkdir -p "$WORK"/{ext4,xfs}/disk/Movies "$MNT/pool"
for type in ext4 xfs; do
    echo $type >"$WORK/$type/disk/Movies/$type.content"
    setfattr -n user.DOSATTRIB -v $type "$WORK/$type/disk/Movies"
    setfattr -n user.$type -v yes "$WORK/$type/disk/Movies"
done
mkdir "$WORK/btrfs/disk"
cat >"$WORK/snapraid.conf" <<END
parity $WORK/btrfs/disk/snapraid.parity
content $WORK/ext4/disk/.snapraid.content
content $WORK/xfs/disk/content
data one $WORK/ext4/disk
data two $WORK/xfs/disk
END
snapraid --conf "$WORK/snapraid.conf" --test-skip-self sync >"$WORK/snapraid.log" 2>&1
equal "an import of the array" "$(imported "$SKIPPED" --move "$WORK"/{ext4,xfs,btrfs}/disk "$MNT/pool")" \
    '[true,2,[".snapraid.content",".snapraid.content.lock","content","snapraid.parity"]]'
equal "the folder's attributes" "$(getfattr --absolute-names -d "$MNT/pool/Movies" | xargs | cut -d ' ' -f 4-)" \
    'user.DOSATTRIB=ext4 user.ext4=yes user.xfs=yes'

# ---- snapshots ----

disk=$WORK/btrfs/volumes
btrfs -q subvolume create "$disk"
for name in media .snapshots media/nested gone; do btrfs -q subvolume create "$disk/$name"; done
echo video >"$disk/media/video" && echo live >"$disk/gone/file"
for n in 1 2; do mkdir "$disk/.snapshots/$n" && btrfs -q subvolume snapshot -r "$disk" "$disk/.snapshots/$n/snapshot"; done
btrfs -q subvolume snapshot -r "$disk/media" "$disk/read-only"
btrfs -q subvolume snapshot "$disk/media" "$disk/a-writable"
btrfs -q subvolume snapshot "$disk/gone" "$disk/rolled-back" && btrfs -q subvolume delete "$disk/gone"
mkdir "$MNT"/{volumes,snapshot}
equal "an import with snapshots" "$(imported "$SKIPPED" "$disk" "$MNT/volumes")" '[true,2,[".snapshots","a-writable","read-only"]]'
exists "$MNT/volumes/rolled-back/file"
equal "an import of a snapshot" "$(imported .complete "$disk/.snapshots/1/snapshot" "$MNT/snapshot")" true
vs_umount

# ---- deletions that free nothing ----

# crowded TYPE: a disk with a node and 64 files, which fit only if the move frees their space.
crowded() {
    disk=$WORK/$1
    umount "$disk" && rm -r "$DATA"
    small_disk "$disk" 1G "$1"
    if [ "$1" = btrfs ]; then btrfs -q subvolume create "$disk/media"; else mkdir "$disk/media"; fi
    mkdir "$disk/.node" && setfattr -n user.vstack.disk -v ssd "$disk/.node"
    make_bytes "$WORK/bytes" $((4 * MIB))
    for n in $(seq 10 73); do cat <(echo "$n") "$WORK/bytes" >"$disk/media/$n"; done
    vs_mount --disk "$disk/.node"
    redundant_storage
    sync -f "$disk"
    fallocate -l $(($(df -B1 --output=avail "$disk" | tail -n 1) - 260 * MIB)) "$disk/filler"
}

crowded btrfs
equal "a subvolume beside the node fits" "$(imported .fits --move --dry-run "$disk/media" "$MNT")" true
btrfs -q subvolume snapshot -r "$disk/media" "$disk/snapshot"
equal "with a snapshot it fits" "$(imported .fits --move --dry-run "$disk/media" "$MNT")" false
finds 'snapshots or clones share 256' <"$WORK/warnings"
vs_umount

# Links elsewhere are as invisible as the snapshots of ZFS.
crowded ext4
cp -al "$disk/media" "$disk/elsewhere"
equal "a move that frees nothing" "$(imported '[.fits, .complete, .deleted < 32]' --move "$disk/media" "$MNT")" '[true,false,true]'
finds 'frees no space' <"$WORK/warnings"
rm -r "$disk/elsewhere"
equal "the rest of it" "$(imported .complete --move "$disk/media" "$MNT")" true
