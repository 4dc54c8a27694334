#!/usr/bin/env bash
# `import` and rsync write a file under a hidden, temporary name, and only the metadata knows of the rename. If the snapshot is lost, the
# recovered videos must not look like leftovers, which `ls` hides, `mirror` skips and the trash does not keep.
. "$(dirname "$0")/../recover_lib.sh"

# all_are_videos DIR COUNT: it has so many files that `ls` shows, and each is the video.
all_are_videos() {
    local files file
    mapfile -t files < <(find "$1" -type f -not -path '*/.*')
    equal "the number of visible files in $1" "${#files[@]}" "$2"
    for file in "${files[@]}"; do same holiday.mkv "$file"; done
}

long_name=$(printf 'x%.0s' {1..250}).part

mkdir -p /srv/disk{1..5} /srv/backup away card
vs_mount --disk=/srv/disk{1..5}
mkdir "$MNT/family"
cp holiday.mkv card/wedding.mkv
redundant_storage
vs import --move card "$MNT/family"
rsync holiday.mkv "$MNT/birthday.mkv"
cp holiday.mkv "$MNT/$long_name"
mv "$MNT/$long_name" "$MNT/download.mkv"
cp holiday.mkv "$MNT/plain.mkv"
# With five copies, the videos outlast the snapshot.
vs redundancy set --wait "$MNT" replicate:5
settle_and_unmount

echo "== without the snapshot"
rm -r "$DATA"
mv /srv/disk{1..3} away/
refute vs recover --yes --force >screen
cat screen
finds 'no metadata snapshot' <screen
finds '\.vstackfs-.*\.part: .*temporary.* salvaged/vstackfs-.*\.part\.salvaged now' <screen
vs_mount
all_are_videos "$MNT" 4
exists "$MNT"/birthday.mkv.??????.salvaged
exists "$MNT/plain.mkv"
refute vs mirror "$MNT" /srv/backup # During a deletion hold, it only adds files.
all_are_videos /srv/backup 4
echo text >"$MNT/.newer"
settle_and_unmount

echo "== the other disks bring the names back"
mv away/* /srv/
recover_merges
vs_mount
find "$MNT" -type f
for name in family/wedding.mkv birthday.mkv download.mkv plain.mkv; do same holiday.mkv "$MNT/$name"; done
all_are_videos "$MNT" 4
