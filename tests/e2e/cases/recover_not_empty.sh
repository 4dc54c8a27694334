#!/usr/bin/env bash
# vstackfs recover sets an empty library aside for one that it finds on other disks. A library that shows no file is not
# empty while a deletion hold or its trash keeps some.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/trash_lib.sh"

own_library_stays() {
    recover --yes
    reports '[.metadata, .action, .changed] | tostring' '["current","none",false]'
    recover_refused 'belongs to another library' --yes "${other_disks[@]}"
}

mkdir -p /srv/disk{1..5}
other_disks=(--disk=/srv/disk{1..5})
DATA=/var/lib/other vs_mount "${other_disks[@]}"
echo text >"$MNT/other"
DATA=/var/lib/other settle_and_unmount
rm -r /var/lib/other

echo "== the metadata is older than the video, which only the deletion hold keeps"
vs_mount
vs backup "$WORK/empty.backup" --mount "$MNT"
cp holiday.mkv "$MNT/"
settle_and_unmount
vs restore "$WORK/empty.backup" --data "$DATA" --set-aside
vs_mount
absent "$MNT/holiday.mkv"
setfattr -n user.changed -v 1 "$MNT" # After a change, the restored metadata counts as current.
settle_and_unmount
recover_refused 'belongs to another library' --yes "${other_disks[@]}"
recover_merges
vs_mount
vs gc --yes --mount "$MNT"

echo "== the video is in the trash"
rm "$MNT/holiday.mkv"
settle_and_unmount
own_library_stays
vs_mount
trash restore "$MNT/holiday.mkv"
same holiday.mkv "$MNT/holiday.mkv"

echo "== the video is deleted permanently, so the library is empty"
rm "$MNT/holiday.mkv"
trash empty
settle_and_unmount
recover --yes
reports .metadata empty
vs_mount
equal "the file of the other library" "$(cat "$MNT/other")" text
vs_umount
