#!/usr/bin/env bash
# An encrypted mirror on a disk: what it refuses, disks that take turns, a killed run, and a restore with only a disk and the key.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
need_root "it mounts small disks, and the run mounts in a namespace of its own"

home=$CASE_DIR/home usb=$CASE_DIR/usb key=(--key-file "$WORK/key")
at_exit() {
    for disk in "$usb" "$usb-2"; do ! mountpoint -q "$disk" || force_umount "$disk"; done
}
# plug LABEL [MOUNT_POINT]
plug() {
    ! mountpoint -q "$usb" || umount "$usb"
    [ -e "$WORK/$1" ] || mke2fs -q -t ext4 -b 4096 -I 256 -m 0 -L "$1" "$WORK/$1" 2g >/dev/null
    mount -o loop "$WORK/$1" "${2:-$usb}" || skip "needs a loop device"
}
sums() {
    (cd "$1" && find Family -type f -exec sha256sum {} + | sort)
}
has_nothing_plain() {
    refute grep -ra -e private -e honeymoon -e Confidential "$usb"
    equal "what the disk shows" "$(cd "$usb" && echo *)" 'README.txt lost+found'
}
(umask 077 && echo 'a long passphrase' >"$WORK/key" && echo 'another passphrase' >"$WORK/wrong")
mkdir "$usb" "$usb-2" "$WORK"/{plain,used}
new_library "$home" --encrypt "${key[@]}"
mkdir -p "$home/Family/Confidential"
make_bytes "$home/Family/Confidential/honeymoon" $((CHUNK + 1))
seq -f 'a private subtitle %g' 10000 >"$home/Family/long.srt"
echo 'a private subtitle' >"$home/Family/short.srt"
plug RED

echo "== refusals leave no trace"
touch "$WORK/used/file"
mirror 0 .copied 3 --plain "$home" "$WORK/plain"
before=$(state_of "$WORK/plain"; state_of "$WORK/used"; state_of "$usb")
vs_refused 'Add --encrypt' mirror "$home" "$usb"
vs_refused 'a script gives --key-file' mirror --encrypt "$home" "$usb"
vs_refused 'need an encrypted mirror' mirror "${key[@]}" "$home" "$usb"
vs_refused 'it is not empty' mirror --encrypt "${key[@]}" "$home" "$WORK/used"
vs_refused 'cannot be encrypted later' mirror --encrypt "${key[@]}" "$home" "$WORK/plain"
vs_refused 'it is in a library' mirror --encrypt "${key[@]}" "$home" "$home/Family"
equal "the directories" "$(state_of "$WORK/plain"; state_of "$WORK/used"; state_of "$usb")" "$before"
vs mirror --forget "$home" "$WORK/plain"

echo "== later runs need no options"
mirror 0 .copied 3 --encrypt "${key[@]}" "$home" "$usb"
finds "vstackfs mirror --restore $usb /mnt/videos --key-file" <"$WORK/warnings"
mv "$home/Family/Confidential" "$home/Family/Renamed"
mirror 0 '[.copied, .renamed]' '[0,1]' "$home" "$usb"
equal "warnings" "$(cat "$WORK/warnings")" ''
has_nothing_plain
mirror 0 .verified 3 --verify "$home" "$usb"

echo "== the mount point of a missing disk gets no library"
umount "$usb"
vs_refused 'the mirror is not there' mirror --encrypt "${key[@]}" "$home" "$usb"
equal "the mount point" "$(ls -A "$usb")" ''

echo "== a disk that takes turns with it is encrypted too, also after a killed run"
plug BLUE
"$VSTACKFS" mirror --new --bwlimit 1K "${key[@]}" "$home" "$usb" >/dev/null 2>&1 </dev/null &
run=$!
is_copying() {
    find "/proc/$run/root/run/vstack-mirror/.vstackfs-mirror/staged" -name '*.part' | finds .
}
await "$PATIENCE_S" is_copying
kill -KILL $run
wait $run 2>/dev/null || :
await "$PATIENCE_S" flock -n "$home.data/mirrors/$(<"$usb/.vstackfs-mirror/encrypted")/data/lock" true
mirror 0 .complete true "$home" "$usb"
has_nothing_plain
equal "the disks" "$(MNT=$home vs_status '[.mirrors[].disk] | sort | join(" ")')" 'BLUE RED'

echo "== a run ends when its disk is pulled, and the next one completes it"
for n in 1 2 3; do make_bytes "$home/Family/new-$n" 200000; done
"$VSTACKFS" mirror --json --bwlimit 100K "$home" "$usb" >"$WORK/report" 2>"$WORK/warnings" </dev/null &
run=$!
await "$PATIENCE_S" is_copying
xfs_io -x -c shutdown "$usb"
await "$PATIENCE_S" test ! -e /proc/$run/root
refute wait $run
jq -c .failed "$WORK/report" | finds 'its disk has failed, or was unplugged'
refute grep "cannot be read" "$WORK/warnings"
equal "failed files" "$(jq '[.failed[].path | select(test("new-"))] | length' "$WORK/report")" 1
plug BLUE
mirror 0 .complete true "$home" "$usb"
mirror 0 .damaged '[]' --verify "$home" "$usb"
rm "$home"/Family/new-*
mirror 0 .removed 3 "$home" "$usb"

echo "== the trash names the backup of a file that it no longer has"
rm "$home/Family/long.srt"
mirror 0 .removed 1 "$home" "$usb"
vs trash empty --mount "$home" >/dev/null
vs_refused "encrypted mirror $usb on the disk BLUE may have it" trash restore "$home/Family/long.srt"
opened=$CASE_DIR/opened
mkdir "$opened"
read -r _ _ its_key _ its_data _ < <("$VSTACKFS" trash ls "$home/Family/long.srt" 2>&1 | grep -A 1 BLUE | tail -n 1)
MNT=$opened DATA=$its_data vs_mount --key-file "$its_key"
vs trash ls "$opened/Family/long.srt" | finds deleted
MNT=$opened DATA=$its_data vs_umount

echo "== a restore elsewhere, as a drill, does not stop the backup"
sums "$home" >"$WORK/sums"
new_library "$opened"
vs_refused 'cannot read the backup' mirror --restore "$usb" "$opened" --key-file "$WORK/wrong"
mirror 0 .restore.copied 2 --restore "$usb" "$opened" "${key[@]}"
sums "$opened" | diff "$WORK/sums" -
echo late >"$home/Family/late"
mirror 0 .copied 1 "$home" "$usb"
equal "warnings" "$(cat "$WORK/warnings")" ''
MNT=$opened DATA=$opened.data vs_umount

echo "== a new system disk has lost the mirror's metadata"
rm -r "$home.data/mirrors"
mirror 0 '[.copied, .removed]' '[0,0]' "${key[@]}" "$home" "$usb"

echo "== the machine is lost, and the disk comes to another path"
sums "$home" >"$WORK/sums"
new_library "$home"
plug BLUE "$usb-2"
vs_refused 'mirrors another library' mirror "${key[@]}" "$home" "$usb-2"
mirror 0 .restore.copied 3 --restore "$usb-2" "$home"
sums "$home" | diff "$WORK/sums" -
mirror 0 '[.copied, .removed]' '[0,0]' "$home" "$usb-2"
umount "$usb-2"
plug BLUE
mirror 0 '[.copied, .removed]' '[0,0]' "$home" "$usb"
MNT=$home DATA=$home.data vs_umount
