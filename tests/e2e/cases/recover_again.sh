#!/usr/bin/env bash
# A recovery was forced while most disks were absent, and the library was changed. When the disks are back, the metadata is current, but
# lacks the videos. The advice of `recover` must bring them back, before the release of the deletion hold deletes them.
. "$(dirname "$0")/../recover_lib.sh"

mkdir -p "/srv/disk "{1..5} away
vs_mount --disk="/srv/disk "{1..5}
cp holiday.mkv "$MNT/"
settle_and_unmount
vs recover | finds 'nothing to recover'

rm -r "$DATA"
mv "/srv/disk "{1..3} away/
refute vs recover --yes --force >screen
finds 'the trash is off' <screen
vs_mount
absent "$MNT/holiday.mkv"
echo text >"$MNT/newer"
settle_and_unmount
mv away/* /srv/

echo "== recover changes nothing, and names the remedy"
before=$(all_files)
vs recover --yes >screen
equal "the files" "$(all_files)" "$before"
refute finds 'nothing to recover' <screen
remedy=$(grep '^  vstackfs salvage ' screen)

echo "== the remedy is refused while the library is mounted, and can be repeated"
vs_mount
refute bash -c "$remedy"
vs_umount
for _ in 1 2; do bash -c "$remedy"; done
vs_mount
vs gc --yes
vs_remount
same holiday.mkv "$MNT/holiday.mkv"
equal "the newer file" "$(cat "$MNT/newer")" text
settle_and_unmount
vs recover | finds 'nothing to recover'
