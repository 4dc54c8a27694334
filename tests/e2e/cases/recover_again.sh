#!/usr/bin/env bash
# A recovery was forced while most disks were absent, and the library was changed. When the disks are back, the metadata is current, but
# lacks the videos. `recover` must bring them back, before the release of the deletion hold deletes them.
# It also brings back the retention of the trash, unless the user has set another one.
. "$(dirname "$0")/../recover_lib.sh"

retention_is() {
    equal "the retention of the trash" "$(vs trash config --json | jq .trash.days)" "$1"
}

mkdir -p "/srv/disk "{1..5} away saved
vs_mount --disk="/srv/disk "{1..5}
vs trash config days=400
cp holiday.mkv "$MNT/"
settle_and_unmount
vs recover | finds 'nothing to recover'

rm -r "$DATA"
mv "/srv/disk "{1..3} away/
refute vs recover --yes --force >screen
finds 'the trash is on' <screen
vs_mount
absent "$MNT/holiday.mkv"
retention_is 365
echo text >"$MNT/newer"
rm "$MNT/newer"
vs trash restore "$MNT/newer"
settle_and_unmount
recover --yes
reports .action none
mv away/* /srv/

echo "== recover notices the disks, and changes nothing without consent"
recover_refused 'add --yes'

echo "== a trash that the user has turned off stays off"
cp -a "$DATA" saved/data
cp -a "/srv/disk "{1..5} saved/
vs_mount
vs trash config days=0
settle_and_unmount
recover_merges
vs_mount
same holiday.mkv "$MNT/holiday.mkv"
retention_is 0
vs_umount
rm -r "$DATA" "/srv/disk "{1..5}
mv saved/data "$DATA"
mv saved/* /srv/

echo "== the merge is refused while the library is mounted, and a salvage may follow it"
vs_mount
refute vs recover --yes
vs_umount
recover_merges
vs salvage --from="/srv/disk "{1..5} --into "$DATA/meta" --set-aside
vs_mount
vs gc --yes
vs_remount
same holiday.mkv "$MNT/holiday.mkv"
equal "the newer file" "$(cat "$MNT/newer")" text
retention_is 400
rm "$MNT/holiday.mkv"
vs trash restore "$MNT/holiday.mkv"
same holiday.mkv "$MNT/holiday.mkv"
settle_and_unmount
vs recover | finds 'nothing to recover'
