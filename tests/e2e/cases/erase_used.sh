#!/usr/bin/env bash
# `node add` and `node replace` show a used disk, erase the one that was shown, and ask again after a kill.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
at_exit() { detach_disks; }
private_system
PATH=$WORK/bin:$PATH
vs_mount
mkdir -p "$WORK/files/Shows" "$MNT/Shows"
make_bytes "$WORK/files/Shows/video" $((CHUNK + 1))
echo one >"$WORK/files/Shows/changed"
echo only >"$WORK/files/only"
cp "$WORK/files/Shows/video" "$MNT/Shows"
echo another >"$MNT/Shows/changed"

dialog() {
    local rc=0
    "$ROOT/tests/e2e/terminal.py" "log=$WORK/out" "$@" >/dev/null || rc=$?
    cat "$WORK/out"
    return $rc
}
says() { finds -E -- "$1" "$WORK/out" || fail "the output lacks: $1"; }
noise() { dd if=/dev/urandom of="$DISKS/$1.img" bs=1M seek="$2" count="$3" conv=notrunc status=none; }

echo "== two partitions, of which the kernel knows; the name of the disk goes to another one after the look"
new_disk old 1G
new_disk other 1G
noise other 0 2
give_serial old OLD-0001
give_serial other OTHER-0002
device=$(readlink "$DISKS/old")
printf 'label: gpt\n,100M\n,100M\n' | sfdisk -q --no-tell-kernel "$device"
partx --update "$device"
mkfs.ext4 -q -L Holidays -d "$WORK/files" "${device}p1"
mkswap -q "${device}p2"
untouched=$(changes_of other)
dialog 'see=serial number' "run=mount --bind $DISKS/other $device" 'key=0001\n' 'see=Erase OLD-0001 and add it to the library?' 'key=y\n' -- \
    "$VSTACKFS" node add "$device" --mount "$MNT"
umount "$device"
says 'ext4, "Holidays": 3 files, [0-9.]+ MiB \((Shows, only|only, Shows)\)'
says 'the library has 1 of them'
says 'swap: 100.0 MiB; no files could be counted: it has no file system'
says 'n6 is a new node in /mnt/disk1'
equal "sectors of the other disk" "$(changes_of other)" "$untouched"
equal partitions "$(/usr/bin/lsblk -nbro SIZE "$device" | xargs)" "$((1024 * MIB)) $((1022 * MIB))"

echo "== the same command again"
refute dialog -- "$VSTACKFS" node add "$device" --mount "$MNT"
node_is n6 up

echo "== a replacement from the list, with old data where the log will be; killed in each stage"
new_disk killed 1G
mkfs.ext4 -q -J size=4 -T largefile -d "$WORK/files" "$DISKS/killed"
noise killed 514 4
give_serial killed KILLED-0003
remove_disk other
lose_disks "$DATA/nodes/n3"
await "$PATIENCE_S" node_is n3 down
replace=("$VSTACKFS" node replace n3 --mount "$MNT")
answers=('see=serial number [no]' 'key=ed-0003\n' 'see=Erase KILLED-0003 and rebuild n3 on it?' 'key=y\n')
for moment in pwrite64:when=2 fsync:when=2 fsync:when=3 fsync:when=4 fsync:when=5; do
    ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 refute dialog "${answers[@]}" -- \
        strace -o "$WORK/calls" -P "$(readlink "$DISKS/killed")" -e trace=pwrite64,fsync -e "inject=$moment:signal=KILL" "${replace[@]}"
    finds 'killed by SIGKILL' "$WORK/calls"
done
dialog "${answers[@]}" -- "${replace[@]}"
says 'erased, formatted and mounted at /mnt/disk2'
node_is n3 up

echo "== a node that this library has removed"
vs node drain n6 --wait --mount "$MNT"
vs node remove n6 --mount "$MNT"
vs_umount
umount /mnt/disk1
vs_mount
refute dialog -- "$VSTACKFS" node add --mount "$MNT"
says 'fstab mounts it'
sed -i '\|/mnt/disk1 |d' /etc/fstab
dialog 'see=serial number [no]' 'key=0001\n' 'see=Erase OLD' 'key=y\n' -- "$VSTACKFS" node add --mount "$MNT"
says 'a node that this library has removed'
says 'is a new node in /mnt/disk3'

echo "== the file systems and tables are sound"
same "$WORK/files/Shows/video" "$MNT/Shows/video"
vs_umount
umount /mnt/disk[23]
for name in old killed; do
    xfs_repair -n "$(readlink "$DISKS/$name")p1" >"$WORK/out" 2>&1 || fail "$name: $(cat "$WORK/out")"
    equal "signatures of $name" "$(wipefs --noheadings --output TYPE "$DISKS/$name" | sort -u | xargs)" 'PMBR gpt'
done
equal "old data in the log" "$(tail -c +$((516 * MIB)) "$DISKS/killed.img" | head -c $MIB | tr -d '\0' | wc -c | awk '{ print ($1 > 500000) }')" 0
