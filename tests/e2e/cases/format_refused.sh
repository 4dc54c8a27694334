#!/usr/bin/env bash
# No disk that holds anything is formatted, whether or not it has a signature, and none of its sectors is written.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
at_exit() { detach_disks; }
for tool in cryptsetup mkfs.exfat; do command -v $tool >/dev/null || skip "$tool is missing"; done
private_system
vs_mount

size=$TWENTY_TB image=$DISKS/used.img disk=$DISKS/used
put() { printf '%b' "$2" | dd of="$image" bs=1 seek="$1" conv=notrunc status=none; }
noise() { dd if=/dev/urandom of="$image" bs=1M seek="$1" count="$2" conv=notrunc status=none; }
zero() { fallocate --punch-hole --offset 0 --length "$1" "$image"; }
xfs() { mkfs.xfs -q -l size=64m "$@" "$image"; }
gpt() { printf 'label: gpt\n,,L\n' | sfdisk -q --no-reread --no-tell-kernel "$image"; }
ext4() { mkfs.ext4 -q -F -i 67108864 -J size=4 "$@" "$image" 100G; }
add=("$VSTACKFS" node add "$disk" --mount "$MNT")

# refused REASON [COMMAND...]
refused() {
    local before command=("${@:2}") rc=0
    [ $# -gt 1 ] || command=("${add[@]}" --yes --force)
    before=$(changes_of used)
    "${command[@]}" >"$WORK/out" 2>&1 </dev/null || rc=$?
    cat "$WORK/out"
    equal "exit status" $rc 1
    finds -E -- "$1" "$WORK/out"
    refute grep -E 'mkfs|wipefs|blkdiscard|\bdd\b|shred' "$WORK/out"
    equal "sectors written and discarded" "$(changes_of used)" "$before"
}

# kind TITLE REASON SHELL_COMMANDS
kind() {
    echo "== $1"
    truncate -s $size "$image"
    eval "$3" >/dev/null
    new_disk used
    refused "$2"
    remove_disk used
}

mkdir "$WORK/files"
echo wedding >"$WORK/files/video"
kind 'GPT' 'not blank' gpt
kind 'XFS' 'not blank: xfs' xfs
kind 'ext4' 'not blank: ext4, "Holidays"' 'ext4 -L Holidays'
kind 'a label with an escape sequence' '"a\?\[2Jb"' "ext4 -L $'a\e[2Jb'"
kind 'labelled vstack, with a file' 'not blank: ext4, "vstack"' "ext4 -L vstack -d '$WORK/files'"
kind 'LUKS2' 'not blank: crypto_LUKS' "printf x | cryptsetup -q luksFormat --pbkdf pbkdf2 --pbkdf-force-iterations 1000 '$image' -"
kind 'exFAT' 'not blank: exfat' "mkfs.exfat -c 32M '$image'"
kind 'the magic of MD 1.0, at the end' 'not blank' "put $((size - 8192)) '\xfc\x4e\x2b\xa9\x01'"
kind 'the magic of LVM' 'not blank' 'put 512 LABELONE'
kind "the magic of ZFS's last label" 'not blank' "put $((size - 131072)) '\x0c\xb1\xba'"
kind 'the magic of BitLocker' 'not blank' "put 0 '\xeb\x58\x90-FVE-FS-'"
kind 'random ends, as with VeraCrypt' 'not blank' "noise 0 2; noise $((size / MIB - 1)) 1"
kind 'parity in a partition' 'not blank' 'noise 1 4; gpt'
kind 'GPT without its first MiB' 'not blank' 'gpt; zero 1M'
kind 'ext4 without its first 100 MiB' 'not blank' 'ext4; zero 100M'
kind 'XFS after wipefs' 'not blank' "xfs; wipefs -a '$image'"
kind 'XFS without its first GiB' 'data at 104857[0-9] MiB' 'xfs; zero 1G'
kind 'the same on 2 TB' 'data at 4769.. MiB' "truncate -s 2000398934016 '$image'; xfs; zero 1G"
kind 'btrfs without its first 2 MiB' 'not blank' "mkfs.btrfs -q '$image'; zero 2M"
kind 'one bit, far from the end' 'not blank' "put $((size - 255 * MIB)) '\x01'"
kind 'the last byte of an odd size' 'not blank' "truncate -s $((size - 512)) '$image'; put $((size - 513)) x"
kind 'a thousandth of the disk, which only a sample finds' 'data at 150[0-3] MiB' "truncate -s 4G '$image'; noise 1500 4"
kind 'one byte where the log would be' 'not blank' "truncate -s 2T '$image'; put $(((MIB + 100) * MIB)) x"
kind 'too small' 'smaller than 1 GiB' "truncate -s 1000M '$image'"

echo "== a blank disk, without consent"
new_disk used
device=$(readlink "$disk")
terminal=("$ROOT/tests/e2e/terminal.py" 'see=[y/N]')
refused 'add --yes' "${add[@]}"
refused 'missing DIR' "$VSTACKFS" node add --yes --mount "$MNT"
refused 'nothing was changed' "${terminal[@]}" 'key=\n' -- "${add[@]}"
refused 'no node n9' "$VSTACKFS" node replace n9 "$disk" --yes --mount "$MNT"
refused 'not a whole physical disk' env VSTACK_TEST_DISKS= "${add[@]}" --yes

echo "== held by another program, or read-only"
refused 'in use' python3 -c 'import os, subprocess, sys
os.open(sys.argv[1], os.O_EXCL)
sys.exit(subprocess.call(sys.argv[2:]))' "$device" "${add[@]}" --yes
blockdev --setro "$device"
(refused read-only) || { blockdev --setrw "$device"; exit 1; }
blockdev --setrw "$device"

echo "== a read fails, is short, or transfers nothing"
for fault in error=EIO:when=1 error=EIO:when=300 error=EIO:when=1500 retval=512:when=100 retval=$MIB:when=100; do
    ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 refused 'unreadable|not blank' \
        strace -f -o /dev/null -P "$device" -e trace=pread64 -e "inject=pread64:$fault" "${add[@]}" --yes
done

echo "== between the plan and the answer, its name goes to another blank disk, or it gets data"
new_disk other
untouched=$(changes_of other)
refused 'disconnected since' "${terminal[@]}" "run=mount --bind $DISKS/other $device" 'key=y\n' -- "${add[@]}"
umount "$device"
equal "sectors of the other disk" "$(changes_of other)" "$untouched"
refused 'data at 100 MiB' "${terminal[@]}" "run=echo x | dd of=$image bs=1M seek=100 conv=notrunc" 'key=y\n' -- "${add[@]}"

echo "== one disk that is not blank keeps the others from being formatted"
both=("$VSTACKFS" setup --address nas --disk "$DISKS/other" --disk "$disk")
refused 'data at 100 MiB' "${both[@]}" --yes
zero 2G
refused 'no disk was changed' "${terminal[@]}" "run=echo x | dd of=$image bs=1M seek=100 conv=notrunc" 'key=y\n' -- "${both[@]}"
equal "sectors of the other disk" "$(changes_of other)" "$untouched"

echo "== a partition, and a mounted disk with files"
sfdisk --quiet --no-tell-kernel "$device" <<<2048,3000000
partx --update "$device"
refused 'not a whole physical disk' "$VSTACKFS" node add "${device}p1" --yes --mount "$MNT"
mkfs.ext4 -q -d "$WORK/files" "${device}p1"
mount --mkdir -o ro "${device}p1" /mnt/old
refused 'files, at /mnt/old'
equal fstab "$(</etc/fstab)" '# without a newline'
equal nodes "$(vs_status '.nodes | length')" 5
