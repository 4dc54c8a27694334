#!/usr/bin/env bash
# A memory card is imported and exported: exFAT through FUSE, and FAT through the kernel's driver in a small machine.
. "$(dirname "$0")/../machine_lib.sh"
. "$ROOT/tests/e2e/card_lib.sh"
for program in mkfs.vfat mkfs.exfat mount.exfat-fuse; do
    command -v $program >/dev/null || skip "$program is missing (packages dosfstools, exfatprogs, exfat-fuse)"
done
cd "$WORK" || exit

eval "machine_$(declare -f at_exit)"
at_exit() {
    ! mountpoint -q "$WORK/card" || umount -l "$WORK/card"
    machine_at_exit
}

cp "$(make_video mkv small)" video.mkv
truncate -s 16M exfat.img vfat.img
mkfs.ext4 -q ext4.img 700M
mkfs.exfat exfat.img >/dev/null
mkfs.vfat vfat.img >/dev/null

mkdir card
mount -t exfat-fuse -o loop exfat.img card
vs_mount
card_round_trip card "$MNT" "$WORK"
umount card
vs_umount

cp "$ROOT/tests/e2e/card_lib.sh" .
machine_run card_machine.sh
