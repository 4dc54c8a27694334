#!/bin/bash
# Runs in the machine of tests/e2e/long/import_card.sh. Prints "all is well" last.
set -eu
modprobe -d /run/kernel -a fuse loop vfat nls_cp437 nls_ascii
mkdir /mnt/card /mnt/disk /mnt/videos
cp "$WORK/vfat.img" /tmp/card.img
mount -o loop,iocharset=ascii,utf8 /tmp/card.img /mnt/card
cp "$WORK/ext4.img" /tmp/disk.img
mount -o loop /tmp/disk.img /mnt/disk
"$VSTACKFS" --data /mnt/disk/data /mnt/videos
# shellcheck source=tests/e2e/card_lib.sh
. "$WORK/card_lib.sh"
card_round_trip /mnt/card /mnt/videos /tmp
mkdir /mnt/videos/large
truncate -s 4G /mnt/videos/large/video.mkv
echo small >"/mnt/videos/large/why?."
if "$VSTACKFS" export --move /mnt/videos/large /mnt/card >/tmp/said; then exit 1; fi
grep 'video.mkv: left: .* 4 GiB' /tmp/said
[ "$(ls /mnt/videos/large) $(cat /mnt/card/why__)" = "video.mkv small" ]
"$VSTACKFS" umount /mnt/videos
echo "all is well"
