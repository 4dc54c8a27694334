#!/usr/bin/env bash
# A mirror repairs a damaged library, knows its own checksums and the library's settings, and is only read by a restore.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
need_root "it mounts disks, and restores owners"

usb=$WORK/usb scratch=$CASE_DIR/scratch small=$WORK/small
at_exit() {
    for disk in "$WORK"/d[1-8] "$small"; do ! mountpoint -q "$disk" || umount -l "$disk"; done
}
names() { # MEMBER: a filter for the last names of its paths
    echo "([$1[].path | sub(\".*/\"; \"\")] | sort | join(\" \"))"
}
rot() {
    touch -r "$1" "$WORK/time"
    dd if=/dev/zero of="$1" bs=512 seek=9 count=1 conv=notrunc status=none
    touch -r "$WORK/time" "$1"
}

for disk in "$WORK"/d{1..8}; do mount --mkdir -t tmpfs -o size=2G tmpfs "$disk"; done
mkdir "$usb"
vs_mount --disk="$WORK"/d{1..5}
mkdir -p "$MNT"/{weddings,scratch,private} "$WORK/originals"
trash config days=20 >/dev/null
trash policy "$MNT/weddings" hold >/dev/null
trash policy "$MNT/scratch" off >/dev/null
vs redundancy set "$MNT/private" replicate:4 >/dev/null
vs redundancy config cold_days=99 >/dev/null
vs prices out_gb=0.5 >/dev/null
chown 1234:1234 "$MNT/inbox"
chmod 700 "$MNT/private"
echo secret >"$MNT/private/note"
for name in weddings/church renamed rotten scratch/{edited,changed}; do make_bytes "$MNT/$name" 300000; done
printf tag | dd of="$MNT/scratch/edited" bs=1 seek=$((3 * CHUNK)) conv=notrunc status=none # a hole, and no SHA-256
ln "$MNT/weddings/church" "$MNT/link"
echo unwanted >"$MNT/deleted"
mirror 0 .complete true "$MNT" "$usb"

# ---- checksums ----

rot "$usb/rotten"
rm "$usb/deleted"
setfattr -x user.vstackfs.checksum "$usb/renamed"
mirror 3 "[$(names .damaged), .verified, .without_checksum]" '["deleted rotten",4,1]' --verify "$usb"
vs_refused 'not a mirror' mirror --verify "$MNT"
# In 90 days, the runs read each copy once.
verified=0
for day in 30 60 90; do
    set_clock $((24 * day))
    with_clock "$VSTACKFS" mirror --json "$MNT" "$usb" >"$WORK/report" || [ $? = 3 ]
    verified=$((verified + $(jq .verified "$WORK/report")))
done
at_most "copies that were read" $verified 6
mirror 0 '[.verified, .without_checksum]' '[7,null]' --verify "$usb"

# ---- a test restore, with the settings ----

mirror 0 .complete true "$MNT" "$usb"
rot "$usb/rotten"
state_of "$usb" >"$WORK/before"
new_library "$scratch" --disk="$WORK"/d{6..8}
for _ in 1 2; do
    mirror 3 "[$(names .restore.damaged), $(names .restore.not_applied)]" '["rotten","private"]' --restore "$usb" "$scratch"
done
state_of "$usb" | diff "$WORK/before" -
for path in weddings scratch; do equal "settings of $path" "$(vattr "$scratch/$path" library_settings)" "$(vattr "$MNT/$path" library_settings)"; done
vattr "$scratch/weddings" library_settings | finds '20.*hold.*cold_days=99.*out_gb'
equal "the inbox" "$(stat -c %u:%g "$scratch/inbox")" 1234:1234
mirror 3 '[.restore.copied, .restore.not_applied]' '[0,[]]' --restore "$usb" "$MNT"
mirror 0 .complete true "$MNT" "$usb"
vs_refused 'mirrors another library' mirror "$scratch" "$usb"
MNT=$scratch status_is '[.problems[].cause] | index("mirror_failed") != null' true
MNT=$scratch DATA=$scratch.data vs_umount
rm -r "$WORK"/d{6..8}/*

# ---- a mirror of one folder ----

mkdir "$WORK/folder"
mirror 0 .complete true "$MNT/private" "$WORK/folder"
vs_refused 'admits users' mirror --restore "$WORK/folder" "$MNT"
chmod 777 "$MNT/private"
mirror 0 .complete true "$MNT/private" "$WORK/folder"
new_library "$scratch"
mirror 0 .restore.copied 1 --restore "$WORK/folder" "$scratch"
finds 'mirror of the folder private' <"$WORK/warnings"
# Now it has files.
vs_refused 'add --yes' mirror --restore "$WORK/folder" "$scratch"
mirror 0 .restore.identical 1 --restore --yes "$WORK/folder" "$scratch"
equal "the library's mode" "$(stat -c %a "$scratch")" 755
vs_refused 'mirrors another library' mirror "$scratch" "$WORK/folder"
mkdir "$scratch/private"
mirror 0 .restore.copied 1 --restore "$WORK/folder" "$scratch/private"
equal "the folder's scheme" "$(vattr "$scratch/private" redundancy)" replicate:4
vs mirror --forget "$MNT/private" "$WORK/folder"

# An unknown retention, as of version 1.0, expires nothing.
old=$WORK/folder/.vstackfs-mirror/kept/2001-01-01T000000Z-1
mkdir -p "$old" && echo old >"$old/file"
setfattr -x user.vstackfs.settings "$WORK/folder"
new_library "$scratch"
mkdir "$scratch/private"
mirror 0 .restore.copied 1 --restore "$WORK/folder" "$scratch/private"
mirror 0 .expired_runs 0 "$scratch/private" "$WORK/folder"
finds 'none expire' <"$WORK/warnings"

# ---- a missing disk and a full one are in the status at once ----

mv "$WORK/folder" "$WORK/away"
refute vs mirror "$scratch/private" "$WORK/folder"
mv "$WORK/away" "$WORK/folder"
MNT=$scratch status_is .cause mirror_failed
MNT=$scratch cured_at_once mirror_failed 'mirror /'

truncate -s 8M "$small.img" && mkfs.ext4 -q -O ^has_journal "$small.img" && mount --mkdir -o loop "$small.img" "$small"
make_bytes "$scratch/first" $((5 * MIB))
mirror 0 .complete true "$scratch" "$small"
rm "$scratch/first" && make_bytes "$scratch/second" $((5 * MIB))
mirror 1 .removed 1 "$scratch" "$small"
finds 'keeps 5.0 MiB.*last copies' <"$WORK/warnings"
refute grep -e --keep "$WORK/warnings"
reported vs status "$scratch" | finds "disk is full"
mirror 0 '[.copied, .expired_runs, .failed]' '[1,1,[]]' --keep 1s --yes "$scratch" "$small"
MNT=$scratch status_is .state ok
MNT=$scratch DATA=$scratch.data vs_umount

# ---- three disks die ----

rm "$MNT/deleted"
mv "$MNT/renamed" "$MNT/weddings/party"
printf new | dd of="$MNT/scratch/changed" conv=notrunc status=none
make_bytes "$MNT/newer" 300000
cp -a "$MNT"/{weddings,scratch} "$WORK/originals"
identity() { stat -c '%i %h %y %a' "$MNT"/weddings/* "$MNT/scratch/edited"; }
identity >"$WORK/identity"
lose_three_disks() {
    local n nodes
    nodes=$(vs_status '[.nodes[] | select(.path | test("d[123]$")).id] | join(" ")')
    vs_umount
    rm -r "$WORK"/d{1..3}/*
    vs_mount
    n=0
    for node in $nodes; do vs node replace "$node" "$WORK/d$((++n))" --give-up-files --mount "$MNT" >/dev/null; done
}
lose_three_disks
await "$PATIENCE_S" status_is '"\(.lost_files_mirrored) of \(.lost_files_count)"' '4 of 7'
reported vs status "$MNT" | finds -F "vstackfs mirror --restore --damaged $usb $MNT"
mirror 3 '.restore.written_bytes' 0 --restore --damaged --dry-run "$usb" "$MNT"
RESULT="[$(names .restore.repaired), $(names .restore.lost)]"
mirror 3 "$RESULT" '["edited link party","changed newer rotten"]' --restore --damaged "$usb" "$MNT"
mirror 3 "$RESULT" '["","changed newer rotten"]' --restore --damaged "$usb" "$MNT"
absent "$MNT/deleted"

# A whole restore repairs too, also a second time, and puts an older version beside a lost file.
lose_three_disks
chmod 700 "$MNT/private"
mirror 3 "$(names .restore.repaired)" '"edited link party"' --restore "$usb" "$MNT"
cmp "$usb/scratch/changed" "$MNT/scratch/changed (2)"
identity | diff "$WORK/identity" -

# The repair is on the nodes, and the deletion hold after a recovery does not fail a restore.
rm "$MNT"/{newer,rotten,scratch/changed} "$usb/rotten"
trash empty >/dev/null
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
vs_umount
rm -r "$DATA/meta"
"$VSTACKFS" recover --yes --data "$DATA" --disk="$WORK"/d{1..5} || : # It may name the losses above.
vs_mount
diff -r "$WORK/originals/weddings" "$MNT/weddings"
cmp "$WORK/originals/scratch/edited" "$MNT/scratch/edited"
status_is '.brake != null' true
mirror 0 .complete true --restore "$usb" "$MNT"
