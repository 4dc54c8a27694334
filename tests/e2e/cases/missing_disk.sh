#!/usr/bin/env bash
# The empty mount point of a missing disk never becomes a node, and doctor reports a node on the system disk.
if [ -z "${VS_OWN_MOUNTS:-}" ] && [ "$(id -u)" -eq 0 ]; then # it has its own /etc/fstab
    VS_OWN_MOUNTS=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
need_root "it mounts disks"

# The mount points are on a file system of their own, so that each rule is tested alone.
D=$CASE_DIR/disks
SYSTEM=$(mktemp -d /var/tmp/vstack-test.XXXXXX)
at_exit() {
    ! is_mounted || "$VSTACKFS" umount "$MNT"
    umount -l "$D"
    rm -r "$SYSTEM"
}
mkdir "$D"
mount -t tmpfs points "$D"
[ "$(stat -c %d "$SYSTEM")" = "$(stat -c %d /)" ] || skip "/var/tmp is not on the root file system"
[ -e /etc/fstab ] || skip "there is no /etc/fstab"
mkdir "$D"/{1,2,3,4,5,6,7,moved,"late disk"}
for n in 1 2 3 4 5 6 7; do mount -t tmpfs -o size=1g disk "$D/$n"; done
OPTIONS=(--disk="$D"/{1,2,3,4,5})

# stays_empty DIR [OPTION...]: after a boot with unchanged options.
stays_empty() {
    vs_remount --existing "${OPTIONS[@]}" "${@:2}"
    equal "files in $1" "$(ls -A "$1")" ""
}
system_disk_findings() {
    reported vs doctor --json "$MNT" | jq -r '.findings[] | select(.check == "system-disk") | "\(.ok) \(.what)"'
}

vs_mount "${OPTIONS[@]}"
make_bytes "$WORK/video" 300000
cp "$WORK/video" "$MNT/"

# ---- a disk that was replaced, removed or moved ----
vs_umount
umount "$D/3"
vs_mount "${OPTIONS[@]}"
equal "recorded mount points" "$(sort "$DATA/mount-points")" "$(printf '%s\n' "$D"/{1..5})"
mkdir "$D/3/below"
ln -s 3 "$D/link"
for path in "$D"/{3,3/below,link}; do
    vs_refused "$D/3 was a disk of its own" node replace n3 "$path" --mount "$MNT"
    vs_refused "$D/3 was a disk of its own" node add "$path" --mount "$MNT"
done
stays_empty "$D/3/below" --disk "$D/3/below"
rmdir "$D/3/below"
: >"$CASE_DIR/vstackfs.out"
vs node replace n3 "$D/6" --mount "$MNT"
stays_empty "$D/3"
finds '1 --disk option was ignored' <"$CASE_DIR/vstackfs.out"
await_full_redundancy

vs_umount
umount "$D/4"
mount --move "$D/5" "$D/moved"
vs_mount --disk "$D/moved"
vs node remove n4 --mount "$MNT"
stays_empty "$D/4"
equal "files where n5 was" "$(ls -A "$D/5")" ""

# ---- a new disk that is not mounted ----
printf '%s\n' "none ${D// /\\040}/late\\040disk/ tmpfs nofail 0 0" >"$WORK/fstab"
mount --bind "$WORK/fstab" /etc/fstab
stays_empty "$D/late disk" --disk "$D/late disk"
vs_refused 'is in /etc/fstab, but is not mounted' node add "$D/late disk" --mount "$MNT"
mkdir "$WORK/mnt"
vs_refused 'is in /etc/fstab' --data "$WORK/library" --disk "$D/late disk" "$WORK/mnt"
mkdir "$WORK/new disk"
vs_refused 'no library was created' --data "$D/late disk/data" --disk "$WORK/new disk" "$WORK/mnt"
refute timeout "$PATIENCE_S" "$BUILD/vstack-node" --trust-local-users --id n1 --listen 127.0.0.1:0 --data "$D/late disk"
finds 'is in /etc/fstab' <"$CASE_DIR/said"
equal "files in the mount point" "$(ls -A "$D/late disk")" ""

# ---- disks that are there ----
mount -t tmpfs -o size=1g disk "$D/late disk"
vs_remount "${OPTIONS[@]}" --disk "$D/late disk" --disk "$D/7"
equal "nodes" "$(vs_status '[.nodes[] | select(.state == "up")] | length')" 6
equal "findings" "$(system_disk_findings)" ""
vs_remount "${OPTIONS[@]}" --disk "$SYSTEM"
system_disk_findings | finds "^false node n8 ($SYSTEM) is on the system disk"

# ---- the two remedies for a mount point that has lost its disk ----
mount -t tmpfs -o size=1g disk "$D/3"
vs node add "$D/3" --mount "$MNT"
vs_refused "remove its line from $DATA/mount-points" node add "$D/4" --mount "$MNT"
sed -i "\|^$D/4\$|d" "$DATA/mount-points"
vs node add "$D/4" --mount "$MNT"

# ---- the list as it was released ----
sed "s|^/mnt|$D|" "$ROOT/tests/released/b0897b25/mount-points" >"$DATA/mount-points"
mkdir "$D/my disk"
vs_refused 'my disk was a disk of its own' node add "$D/my disk" --mount "$MNT"
same "$WORK/video" "$MNT/video"
vs_umount
