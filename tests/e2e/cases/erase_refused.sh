#!/usr/bin/env bash
# Each rule for erasing a used disk refuses, although the owner would agree to everything, and no sector is written.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
. "$ROOT/tests/e2e/recovery_lib.sh"
at_exit() { detach_disks; }
command -v ntfs-3g >/dev/null || skip "ntfs-3g is missing"
private_system
PATH=$WORK/bin:$PATH
vs_mount

image=$DISKS/used.img disk=$DISKS/used
add=("$VSTACKFS" node add "$disk" --mount "$MNT")
terminal=$ROOT/tests/e2e/terminal.py
agreeing=("$terminal" 'key=0001\ny\n' --)
mkdir "$WORK/files"
echo wedding >"$WORK/files/video"

# refused REASON [COMMAND...]
refused() {
    local before command=("${@:2}") rc=0
    [ $# -gt 1 ] || command=("${agreeing[@]}" "${add[@]}")
    before=$(changes_of used)
    "${command[@]}" >"$WORK/out" 2>&1 </dev/null || rc=$?
    cat "$WORK/out"
    equal "exit status" $rc 1
    finds -E -- "$1" "$WORK/out"
    equal "sectors written and discarded" "$(changes_of used)" "$before"
}

# used_disk SHELL_COMMANDS: they fill the image.
used_disk() {
    [ ! -e "$disk" ] || remove_disk used
    truncate -s 1G "$image"
    eval "$1" >/dev/null
    new_disk used
    device=$(readlink "$disk")
    give_serial used USED-0001
}
ext4() { mkfs.ext4 -q -F -J size=4 -T largefile -L old -d "$WORK/files" "$@"; }
while_mounted() {
    mount --mkdir "$disk" /mnt/old
    eval "$1"
    umount /mnt/old
}

echo "== without a terminal, with --yes, and by the commands of a cluster"
used_disk "ext4 '$image'"
refused 'not blank: ext4' sh -c 'printf "0001\ny\n" | "$@"' sh "${add[@]}"
refused 'not blank: ext4' "${agreeing[@]}" "${add[@]}" --yes --force
refused 'not blank: ext4' "${agreeing[@]}" "$VSTACKFS" setup --address nas --disk "$disk"

echo "== wrong answers"
for answer in '\n' 'y\n' '001\n' '0002\n' 'USED\n' '\x04'; do
    refused 'not the end of its serial' "$terminal" 'see=serial number' "key=$answer" -- "${add[@]}"
done
refused 'nothing was changed' "$terminal" 'see=serial number' 'key=0001\n' 'see=Erase USED-0001' 'key=\n' -- "${add[@]}"

echo "== a serial number that ends like another, that another disk has, or none"
new_disk other
dd if=/dev/urandom of="$DISKS/other.img" bs=1M count=1 conv=notrunc status=none
give_serial other OTHER-0001
refused 'OTHER-0001 ends in the same way'
give_serial other USED-0001
refused 'no unique serial number'
give_serial other OTHER-0002
give_serial used ''
refused 'no unique serial number'
give_serial used USED-0001

echo "== in use: mounted, held as by an array, open as by a virtual machine, or opened after the look"
mount --mkdir -o ro "$disk" /mnt/old
refused 'files, at /mnt/old'
umount /mnt/old
holding=(python3 -c 'import os, subprocess, sys
os.open(sys.argv[1], getattr(os, sys.argv[2]))
sys.exit(subprocess.call(sys.argv[3:]))' "$device")
refused '\(in use\)' "${holding[@]}" O_EXCL "${agreeing[@]}" "${add[@]}"
refused 'in use: it is open as /proc' "${holding[@]}" O_RDWR "${agreeing[@]}" "${add[@]}"
mkfifo "$WORK/release"
refused 'in use: it is open as /proc' "$terminal" 'see=serial number' "run=exec 3<>$device 4<>$WORK/release; timeout $PATIENCE_S head -n 1 <&4 &>/dev/null &" \
    'key=0001\ny\n' -- "${add[@]}"
echo >"$WORK/release"
is_closed() { [ -z "$(find /proc/[0-9]*/fd -lname "$device" 2>/dev/null || :)" ]; } # processes end meanwhile
await "$PATIENCE_S" is_closed

echo "== /etc/fstab names it"
for source in "UUID=$(blkid -p -o value -s UUID "$device")" LABEL=old 'LABEL="old"' "$device"; do
    echo "$source /mnt/old ext4 defaults 0 0" >/etc/fstab
    refused 'fstab mounts it'
done
: >/etc/fstab

echo "== its name goes to another disk after the list"
untouched=$(changes_of other)
refused 'disconnected since' "$terminal" 'see=Number of' "run=mount --bind $DISKS/other $device" 'key=2\n0001\ny\n' -- \
    "$VSTACKFS" node add --mount "$MNT"
umount "$device"
equal "sectors of the other disk" "$(changes_of other)" "$untouched"
remove_disk other

echo "== a read fails: of the disk, or of a directory"
ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 refused 'not erased \(unreadable at' "${agreeing[@]}" \
    strace -o /dev/null -P "$device" -e trace=pread64 -e inject=pread64:error=EIO:when=4 "${add[@]}"
while_mounted 'mkdir /mnt/old/Shows'
debugfs -w -R 'zap_block -f /Shows -p 1 0' "$disk" 2>/dev/null
refused 'its ext4 is unreadable'

echo "== a journal that was not replayed may hide a node"
used_disk "mkfs.xfs -q '$image'"
while_mounted 'mkdir /mnt/old/.node; touch /mnt/old/.node/store.id; xfs_io -x -c "shutdown -f" /mnt/old'
refused 'not unmounted cleanly'

echo "== the look at NTFS, and at one disk of a pool, writes to no disk"
declining=("$terminal" 'key=no\n' -- "${add[@]}")
used_disk "mkfs.ntfs -qQF -L Backup '$image' 2>&1"
while_mounted "cp $WORK/files/video /mnt/old"
is_free() { python3 -c 'import os, sys; os.open(sys.argv[1], os.O_EXCL)' "$device" && is_closed; }
await "$PATIENCE_S" is_free
refused 'ntfs, "Backup": 1 file, 8 B \(video\)' "${declining[@]}"
new_disk other 1G
give_serial other OTHER-0002
used_disk :
mkfs.btrfs -q "$disk" "$DISKS/other"
untouched=$(changes_of other)
refused 'btrfs: 1.0 GiB; no files could be counted: it is a member of a pool' "${declining[@]}"
equal "sectors of the other disk" "$(changes_of other)" "$untouched"
remove_disk other

echo "== LUKS, LVM and ZFS show their kind and name, and why there is no count"
used_disk "cryptsetup luksFormat -q --label Vault --pbkdf pbkdf2 --pbkdf-force-iterations 1000 '$image' '$WORK/files/video'"
refused 'crypto_LUKS, "Vault": 1.0 GiB; no files could be counted: it is encrypted' "${declining[@]}"
used_disk :
vgcreate -q --driverloaded n --devices "$device" --autobackup n tank "$device"
refused 'LVM2_member, "tank": 1.0 GiB; no files could be counted: they are in logical volumes' "${declining[@]}"
# Made by zfs-fuse 0.7: zpool create tank FILE, and zpool export.
used_disk "tar -C '$DISKS' -xJf '$ROOT/tests/e2e/zfs_member.tar.xz'; mv '$DISKS/zfs_member' '$image'"
refused 'zfs_member, "tank": 1.0 GiB; no files could be counted: it is a member of a pool' "${declining[@]}"

echo "== a mirror or a node, where the list does not look"
used_disk "mkfs.btrfs -q '$image'"
while_mounted 'mkdir -p /mnt/old/backup/.vstackfs-mirror'
refused 'holds a V-Stack mirror'
while_mounted 'mv /mnt/old/backup/{.vstackfs-mirror,node}; touch /mnt/old/backup/node/sb-0000000000000001.dat
    btrfs -q subvolume create /mnt/old/default; btrfs subvolume set-default /mnt/old/default'
refused 'has not removed'
touch "$WORK/files/store.id"
used_disk "ext4 -E offset=$((100 * MIB)) '$image' 100M; printf 'label: gpt\n,99M\n,100M\n' | sfdisk -q '$image'"
refused 'has not removed'
used_disk "ext4 -E offset=$MIB '$image' 100M"
refused 'has not removed'
rm "$WORK/files/store.id"

echo "== a node of this library: in use, removed but listed by restored metadata, and for another library"
used_disk "ext4 '$image'"
mount --mkdir "$disk" /mnt/old
mkdir /mnt/old/.node
vs node add /mnt/old/.node --mount "$MNT"
vs backup "$WORK/backup" --mount "$MNT"
vs_umount
umount /mnt/old
vs_mount
refused 'nothing was changed' "$terminal" 'see=Use USED-0001' 'key=n\n' -- "${add[@]}"
vs_umount
mount "$disk" /mnt/old
vs_mount
vs node drain n6 --wait --mount "$MNT"
vs node remove n6 --mount "$MNT"
vs_umount
umount /mnt/old
vs_mount
refused 'nothing was changed' "$terminal" 'see=serial number' 'key=no\n' -- "${add[@]}"
restore_and_mount "$WORK/backup"
node_is n6 down
refused 'nothing was changed' "$terminal" 'see=Use USED-0001' 'key=n\n' -- "${add[@]}"
vs_umount
DATA=$CASE_DIR/another
vs_mount
refused 'nothing was changed' "$terminal" 'see=Use USED-0001' 'key=n\n' -- "${add[@]}"
has_no_view() { [ -z "$(losetup --noheadings --associated "$device")" ]; }
await "$PATIENCE_S" has_no_view

echo "== a mirror, as the list sees it"
mkdir "$WORK/files/.vstackfs-mirror"
used_disk "ext4 '$image'"
refused 'a V-Stack mirror'
rmdir "$WORK/files/.vstackfs-mirror"

echo "== the library has a node with its serial number, which cannot be seen in LUKS"
used_disk "ext4 '$image'"
export VSTACK_SMART_DIR=$WORK
echo '{"serial_number": "USED-0001", "smart_status": {"passed": true}}' >"$WORK/${device##*/}-$(<"/sys/block/${device##*/}/diskseq").json"
vs_umount
mount "$disk" /mnt/old
mkdir /mnt/old/.node
vs_mount
vs node add /mnt/old/.node --mount "$MNT"
await "$PATIENCE_S" status_is '.nodes[5].serial' USED-0001
await "$PATIENCE_S" grep -rqa USED-0001 "$DATA/meta" # Repair records it.
vs_umount
umount /mnt/old
cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 "$device" "$WORK/files/video"
vs_mount
refused 'the library has a node on it'
