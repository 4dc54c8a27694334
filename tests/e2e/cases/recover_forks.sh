#!/usr/bin/env bash
# Four disks in two enclosures. Files are stored while one enclosure is off. The system disk is rolled back, and the machine runs with
# only that enclosure and a wrong clock, until it has issued more ids than before. Both histories then have the same slots, inode
# numbers and sessions. Nothing of either may be lost when all disks are back.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/trash_lib.sh"

text_is() {
    equal "$1" "$(cat "$MNT/$1")" "$2"
}

has_both_histories() {
    same wedding "$MNT/Family/wedding.mkv"
    same holiday.mkv "$MNT/renamed.mkv"
    absent "$MNT/old.mkv"
    text_is Family/guests.txt Anna
    text_is edited.txt first
    equal "the versions" "$(cat "$MNT"/both*.txt | sort | xargs)" "first second"
    for n in {1..8}; do same later "$MNT/later $n.mkv"; done
    text_is Work/notes.txt notes
    absent "$MNT/deleted.txt"
}

make_bytes wedding $((3 * INLINE))
make_bytes later $((2 * INLINE))
mkdir /srv/disk{1..4} away
vs_mount --disk=/srv/disk{1..4}
cp holiday.mkv "$MNT/old.mkv"
for name in edited both deleted; do echo old >"$MNT/$name.txt"; done
settle_and_unmount
cp -a "$DATA" rolled_back

mv /srv/disk{3,4} away/
vs_mount
mkdir "$MNT/Family"
cp wedding "$MNT/Family/wedding.mkv"
echo Anna >"$MNT/Family/guests.txt"
mv "$MNT/old.mkv" "$MNT/renamed.mkv"
for name in edited both; do echo first >"$MNT/$name.txt"; done
settle_and_unmount

rm -r "$DATA"
mv rolled_back "$DATA"
mv away/* /srv/
mv /srv/disk{1,2} away/
set_clock -8760
mount_with_clock
mkdir "$MNT/Work"
for n in {1..8}; do
    cp later "$MNT/later $n.mkv"
    await "$PATIENCE_S" nodes_have_all_metadata
done
echo notes >"$MNT/Work/notes.txt"
echo second >"$MNT/both.txt"
rm "$MNT/deleted.txt"
settle_and_unmount

echo "== the returning disks begin a deletion hold, and status names the remedy"
vs_mount
mv away/* /srv/
await "$PATIENCE_S" status_is .cause other_history
equal "the state" "$(vs_status .state)" degraded
equal "what gc names" "$(vs gc --json --mount "$MNT" | jq -r '.unknown_files[].name')" wedding.mkv
refute vs gc --yes --mount "$MNT"
settle_and_unmount
cp -a /srv saved

echo "== vstack-extract does not pretend to have everything"
refute "$ROOT/node/directory/vstack-extract.py" --list /srv/disk{1,2}
refute "$ROOT/node/directory/vstack-extract.py" --list /srv/disk{3,4}

echo "== the remedy, as printed"
merge_and_mount() {
    confirm_remedy other_history recover
    recover --yes
    reports .action none
    vs_mount
}
vs_mount
cured_by other_history merge_and_mount
has_both_histories
await "$PATIENCE_S" status_is .state ok
vs gc --yes --mount "$MNT"
vs_remount
has_both_histories
vs fsck --verify --mount "$MNT"
equal "the deletion hold" "$(vs_status '.brake // "none"')" none
vs_umount

echo "== the nodes alone are enough, too"
rm -r "$DATA" /srv/disk{1..4}
mv saved/* /srv/
recover --yes
vs_mount
has_both_histories
