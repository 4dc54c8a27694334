#!/usr/bin/env bash
# Four disks in two enclosures. A video is only on the two that are off during a recovery. Only a record deletes it, and whatever gc
# lists, recover brings back.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/recovery_lib.sh"

only() { # DIGITS: only these disks are connected.
    local n
    for n in 1 2 3 4; do
        [ ! -e "away/disk$n" ] || mv "away/disk$n" /srv/
        [[ $1 = *$n* ]] || mv "/srv/disk$n" away/
    done
}

make_bytes wedding $((3 * INLINE))
make_bytes other $((2 * INLINE))
mkdir /srv/disk{1..4} away saved
vs_mount --disk=/srv/disk{1..4}
cp other "$MNT/old.mkv"
settle_and_unmount
only 12
vs_mount
cp wedding "$MNT/wedding.mkv"
cp wedding "$MNT/trashed.mkv"
rm "$MNT/trashed.mkv"
settle_and_unmount
only 23
vs_mount
cp other "$MNT/new.mkv"
settle_and_unmount
only 34
rm -r "$DATA"

echo "== the recovery names the videos, and no mount begins an empty library instead"
refute vs recover --yes >said
finds 'LOST: wedding.mkv' said
finds 'LOST: trashed.mkv (in the trash)' said
vs_refused 'metadata is missing' --data "$DATA" "$MNT"

refute vs recover --yes --force >said
vs_mount
echo notes >"$MNT/notes"
settle_and_unmount
recover --yes
reports .action none
cp -a "$DATA" saved/data
cp -a /srv/disk{3,4} saved/

has_everything() {
    same wedding "$MNT/wedding.mkv"
    equal "the notes" "$(cat "$MNT/notes")" notes
    equal "what gc names" "$(unknown_files)" ''
    vs trash restore "$MNT/trashed.mkv"
    same wedding "$MNT/trashed.mkv"
}

echo "== recover notices the disks that have them"
only 1234
cp -a /srv/disk{1,2} saved/
recover_merges
vs_mount
has_everything
vs_umount

echo "== gc releases nothing without those disks, and reports what they bring"
rm -r "$DATA" /srv/disk{1..4}
mv saved/data "$DATA"
mv saved/disk* /srv/
only 34
vs_mount
vs_refused 'node n1 may have files.*vstackfs recover' gc --yes --mount "$MNT"
settle_and_unmount
only 1234
vs_mount
unknown_files | finds "wedding.mkv=$((3 * INLINE))"
await "$PATIENCE_S" status_is .cause other_history # Until the repair has ended, degraded chunks come first.
refute vs gc --yes --mount "$MNT"
settle_and_unmount
recover_merges
vs_mount
has_everything
