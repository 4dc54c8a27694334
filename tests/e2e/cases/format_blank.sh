#!/usr/bin/env bash
# `node add` and `node replace` format a blank disk of any geometry, and continue after a kill or a power cut.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
at_exit() { detach_disks; }
private_system
umask 077
vs_mount
make_bytes "$WORK/video" $((CHUNK + 1))
cp "$WORK/video" "$MNT/video"

add() { vs node add "$DISKS/$1" --yes --mount "$MNT"; }
partition_of() { echo "$(readlink "$DISKS/$1")p1"; }
has_record() { compgen -G '/etc/vstack/format-*[0-9a-f]'; }

# add_until NAME CALL N [FAULT]: it is killed at that call on the disk.
add_until() {
    ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 refute strace -o "$WORK/calls" -P "$(readlink "$DISKS/$1")" -e trace=pwrite64,fsync -e signal=none \
        -e "inject=$2:${4:-signal=KILL}:when=$3" "$VSTACKFS" node add "$DISKS/$1" --yes --mount "$MNT"
    has_record
}

echo "== 20 TB, sectors of 4 KiB, and a size that an enclosure has shortened"
mkdir /mnt/disk2
new_disk large $TWENTY_TB
# As in Debian 13, these features are on unless they are named.
install /dev/stdin "$DISKS/bin/mkfs.xfs" <<END
#!/bin/bash
[[ \$* == *rmapbt=* ]] || set -- -m rmapbt=1 "\$@"
[[ \$* == *nrext64=* ]] || set -- -i nrext64=1 "\$@"
exec $(command -v mkfs.xfs) "\$@"
END
add large | finds 'n6 is a new node in /mnt/disk1'
rm "$DISKS/bin/mkfs.xfs"
equal "features of XFS" "$(xfs_info /mnt/disk1 | grep -oE '(rmapbt|nrext64|bigtime)=.' | xargs)" 'rmapbt=0 bigtime=1 nrext64=0'
at_least "free bytes of 20 TB" "$(df -B1 --output=avail /mnt/disk1 | tail -n 1)" 19500000000000
new_disk native 2G 4096
add native | finds 'n7 is a new node in /mnt/disk3'
new_disk odd $((2048 * MIB - 512))
"$ROOT/tests/e2e/terminal.py" 'see=and add it to the library? [y/N]' 'key=y\n' -- "$VSTACKFS" node add --mount "$MNT"
equal "mode of fstab" "$(stat -c %a /etc/fstab)" 644
equal "first line of fstab" "$(head -n 1 /etc/fstab)" '# without a newline'

echo "== udev is told the mount unit of these disks, and of no other"
wanted_by() { sh "$ROOT/packaging/unit-helper.sh" disk "$1"; }
printf 'UUID=%s /mnt/other xfs nofail,%s 0 0\n' 1111 ro 2222 noauto,x-systemd.before=vstackfs.service >>/etc/fstab
equal "unit of a disk" "$(wanted_by "$(blkid -p -o value -s UUID "$(partition_of native)")")" SYSTEMD_WANTS=mnt-disk3.mount
equal "units of others" "$(wanted_by 1111; wanted_by 2222; wanted_by 3333)" ''

echo "== the same disk again"
cp /etc/fstab "$WORK/fstab"
refute add large
same "$WORK/fstab" /etc/fstab
equal nodes "$(vs_status '.nodes | length')" 8

echo "== a replacement, chosen from a list; its user has emptied it as the guide shows, so it is not formatted"
new_disk killed
new_disk labelled
mkfs.ext4 -q "$DISKS/labelled"
sed -n "/wipefs/ { s/sudo //g; s|/dev/disk/by-id/NAME|$DISKS/labelled|gp }" "$ROOT/docs/guide/SETUP.md" | bash -e >/dev/null
number=$(readlink "$DISKS"/{killed,labelled} | sort -V | grep -nxF "$(readlink "$DISKS/labelled")" | cut -d : -f 1)
lose_disks "$DATA/nodes/n3"
await "$PATIENCE_S" node_is n3 down
"$ROOT/tests/e2e/terminal.py" 'see=Number of the disk' "key=$number\n" 'see=and rebuild n3 on it?' 'key=y\n' -- \
    "$VSTACKFS" node replace n3 --mount "$MNT"
equal "device of the replacement" "$(findmnt -no SOURCE /mnt/disk5)" "$(readlink "$DISKS/labelled")"
node_is n3 up

echo "== a kill in each stage, and a failed write"
add_until killed fsync 1
add_until killed pwrite64 10
add_until killed pwrite64 20 error=EIO
add_until killed fsync 2
refute sfdisk --dump "$DISKS/killed"
add_until killed fsync 3
equal "first calls" "$(cut -d '(' -f 1 "$WORK/calls" | head -n 2 | xargs)" 'pwrite64 fsync'

echo "== a power cut has torn the table; data that is not the image's is never overwritten"
fallocate --punch-hole --offset 512 --length 512 "$DISKS/killed.img"
printf x | dd of="$DISKS/killed.img" bs=1 seek=600 conv=notrunc status=none
before=$(changes_of killed)
refute add killed
equal "sectors written" "$(changes_of killed)" "$before"
fallocate --punch-hole --offset 512 --length 512 "$DISKS/killed.img"
record=$(has_record)
cp "$record" "$WORK/record"
add killed
refute has_record

echo "== the file systems and tables are sound, and /etc/fstab mounts them"
cp "$WORK/video" "$MNT/second"
vs_umount
umount /mnt/disk[13-6]
for name in large native odd killed; do
    xfs_repair -n "$(partition_of $name)" >"$WORK/out" 2>&1 || fail "$name: $(cat "$WORK/out")"
    sfdisk --verify "$DISKS/$name" >"$WORK/out" 2>&1
    finds 'No errors detected' "$WORK/out"
    refute grep -i corrupt "$WORK/out"
done
mount -a
umount /mnt/disk6

echo "== a record that comes back with a backup of /etc does not format a disk that is in use"
cp "$WORK/record" "$record"
vs_mount
add killed >"$WORK/out" || finds 'n9' "$CASE_DIR/vstackfs.err" # The mount may notice the disk first.
refute grep formatted "$WORK/out"
await "$PATIENCE_S" node_is n9 up
same "$WORK/video" "$MNT/video"
same "$WORK/video" "$MNT/second"

echo "== a format that a released version has begun is finished"
released=("$ROOT"/tests/released/d2145dba/format-*.xz)
record=/etc/vstack/$(basename "${released[0]}" .xz)
xz -dc "${released[0]}" >"$record"
new_disk begun
dd if="$record" of="$DISKS/begun" skip=28B seek=1048576B bs=4096 count=1 conv=fsync status=none
add begun
equal "its file system" "$(blkid -p -o value -s UUID "$(partition_of begun)")" "${record#*format-}"
vs_umount
