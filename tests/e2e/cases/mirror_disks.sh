#!/usr/bin/env bash
# A mirror on real disks: what they cannot store, who may change them, how long old files stay, and disks that take turns.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
need_root "it mounts small disks, and acts as another user"

top=$(mktemp -d /tmp/vstack-e2e.XXXXXX)
usb=$top/usb kept=$top/usb/.vstackfs-mirror/kept
at_exit() {
    for disk in "$usb" "$top/pool"; do ! mountpoint -q "$disk" || force_umount "$disk"; done
    rm -rf --one-file-system "$top"
}
chmod 755 "$top"
mkdir "$usb"
# plug LABEL [SIZE]: this disk takes the place of the one at $usb.
plug() {
    ! mountpoint -q "$usb" || umount "$usb"
    [ -e "$WORK/$1" ] || mke2fs -q -t ext4 -b 4096 -I 256 -O ^has_journal -m 0 -L "$1" "$WORK/$1" "$2" >/dev/null
    mount -o loop "$WORK/$1" "$usb" || skip "needs a loop device"
}
names() {
    echo "([$1[].path | sub(\".*/\"; \"\")] | sort | join(\" \"))"
}
set_clock 0
mount_with_clock
plug RED 16m

echo "== only the mirror's user can change a copy"
chown "$NOBODY:$NOBODY" "$MNT" && chmod 2775 "$MNT" && setfacl -m u:4321:rwx "$MNT"
chmod 777 "$usb" && setfacl -m "u:$NOBODY:rwx" "$usb"
install -d -o "$NOBODY" -m 777 "$MNT/Family"
for name in Family/{wedding,tagged,dated,edited,moved,deleted}; do echo "$name" >"$MNT/$name"; done
chown -R "$NOBODY" "$MNT/Family"
mirror 0 .copied 6 "$MNT" "$usb"
refute as_nobody rm -f "$usb/Family/wedding"
refute as_nobody chmod 777 "$usb"
exists "$usb/Family/wedding"

echo "== what the disk cannot store stops nothing"
long=$(printf 'x%.0s' {1..5000})
setfacl -m u:4321:r "$MNT/Family/tagged"
for path in "$MNT"/{,Family,Family/tagged}; do setfattr -n user.long -v short "$path"; done
mirror 0 .inexact '[]' "$MNT" "$usb"
for path in "$MNT"/{,Family,Family/tagged}; do setfattr -n user.long -v "$long" "$path"; done
setfattr -n user.short -v fits "$MNT/Family/tagged"
touch -d 1800-01-01 "$MNT/Family/dated"
ln -s wedding "$MNT/Family/link" && touch -h -d 1800-01-01 "$MNT/Family/link"
echo again >"$MNT/Family/edited"
mirror 0 "[.removed, $(names .inexact)]" '[1," Family dated link tagged"]' "$MNT" "$usb"
equal "the replaced file" "$(cat "$usb/Family/edited")" again
for path in Family{,/tagged,/dated}; do diff <(cd "$MNT" && getfacl "$path") <(cd "$usb" && getfacl "$path"); done
equal "the attribute that fits" "$(getfattr --absolute-names --only-values -n user.short "$usb/Family/tagged")" fits
refute getfattr -n user.long "$usb/Family/tagged"
mirror 0 '[.copied, .verified, .removed]' '[0,0,0]' "$MNT" "$usb"
vs status "$MNT" | finds 'inexact copies: 5'

echo "== a file that fails keeps its copy, and the others go on"
echo theirs | tee "$usb/blocked" >"$usb/taken"
mkdir "$MNT/blocked"
mv "$MNT/Family/moved" "$MNT/blocked" && mv "$MNT/Family/wedding" "$MNT/taken" && rm "$MNT/Family/deleted"
mirror 1 "[.removed, $(names .failed)]" '[1,"blocked taken"]' "$MNT" "$usb"
for name in moved wedding; do exists "$usb/Family/$name"; done
absent "$usb/Family/deleted"
rm "$usb"/{blocked,taken}
mirror 0 '[.copied, .renamed]' '[0,2]' "$MNT" "$usb"

echo "== the trash names the backup of a file that it no longer has"
rm -r "$MNT/blocked"
trash empty >/dev/null
for path in blocked/moved Family/deleted; do
    vs_refused "mirror $usb on the disk RED has it" trash restore "$MNT/$path"
    "$VSTACKFS" trash ls "$MNT/$path" 2>&1 | grep 'cp -ai' | bash -e
done
equal "what came back" "$(cat "$MNT"/{blocked/moved,Family/deleted} | xargs)" 'Family/moved Family/deleted'
for path in never taken; do equal "advice for $path" "$("$VSTACKFS" trash ls "$MNT/$path" 2>&1 >/dev/null)" ''; done
umount "$usb"
"$VSTACKFS" trash ls "$MNT/never" 2>&1 | finds 'on the disk RED may have it. Mount'
plug RED
mirror 0 .complete true "$MNT" "$usb"

echo "== holes are not read"
echo start >"$MNT/image"
echo middle | dd of="$MNT/image" bs=1M seek=40 conv=notrunc status=none
truncate -s 100M "$MNT/image"
mirror 0 .copied 1 "$MNT" "$usb"
cmp "$MNT/image" "$usb/image"
checksum=$(split -b 16M --filter='openssl sha256 -binary' "$usb/image" | sha256sum | cut -d ' ' -f 1)
getfattr --absolute-names --only-values -n user.vstackfs.checksum "$usb/image" | finds " $checksum"
truncate -s 256G "$MNT/image"
# Hashing that much takes minutes of CPU time.
(ulimit -t 30 && mirror 0 .copied 1 "$MNT" "$usb" && mirror 0 .damaged '[]' --verify "$usb")
rm "$MNT/image"
mirror 0 .removed 1 "$MNT" "$usb"

echo "== old files stay for a year while there is space, and always for 30 days"
rm -r "${kept:?}"/*
for days in 400 300 200 100 20; do
    mkdir "$kept/$(date -d "-$days days" +%FT%H%M%SZ)-$days"
    make_bytes "$(echo "$kept"/*Z-$days)/video-$days" $((2 * MIB))
done
kept_are() {
    equal "the old files" "$(find "$kept" -type f -printf '%f\n' | sort | paste -s -d ' ')" "$1"
}
mirror 0 .expired_runs 1 "$MNT" "$usb"
kept_are 'video-100 video-20 video-200 video-300'
make_bytes "$MNT/fits" $(($(df -B 1 --output=avail "$usb" | tail -n 1) + 100000))
mirror 0 '[.copied, .expired_runs]' '[1,1]' "$MNT" "$usb"
kept_are 'video-100 video-20 video-200'
make_bytes "$MNT/large" $((7 * MIB))
mirror 1 "$(names .failed)" '"large"' "$MNT" "$usb"
kept_are video-20
refute grep -e --keep "$WORK/warnings"
mirror 1 .expired_runs 0 --keep 1s "$MNT" "$usb"
finds -x '  video-20' <"$WORK/warnings"
reported vs status "$MNT" >"$WORK/status"
finds 'disk is full.*RED' <"$WORK/status"
refute grep -e 'is mounted' -e --keep "$WORK/status"
plug BLUE 32m
cured_at_once mirror_failed 'mirror --new'
rm "$MNT/large"

echo "== disks that take turns are one backup"
mirror_after 10 0 .complete true "$MNT" "$usb"
await "$PATIENCE_S" status_is '[.mirrors[].overdue] | any' false
lacks_problem mirror_overdue
set_clock $((70 * 24)) $((70 * 24))
await "$PATIENCE_S" has_problem mirror_overdue
equal "overdue disks" "$(vs_status '[.mirrors[] | select(.overdue).disk] | join(" ")')" BLUE
mirror_after 70 0 .complete true "$MNT" "$usb"
lacks_problem mirror_overdue
reported vs status "$MNT" | finds 'has had no run for.*disk RED'
plug RED
with_clock cured_at_once mirror_disk_away 'mirror /'

echo "== a forgotten disk returns"
mirror_after 71 0 .complete true "$MNT" "$usb"
vs mirror --forget "$MNT" "$usb"
equal "the disk that remains" "$(vs_status '[.mirrors[].disk] | join(" ")')" RED
plug BLUE
rm "$MNT/taken"
mirror_after 71 0 '[.removed, .foreign[].path]' '[1]' "$MNT" "$usb"
# Version 1.2 left no trace of it.
setfattr -x "user.vstackfs.mirror:$(vs_status '.mirrors[] | select(.disk == "BLUE").id')" "$MNT"
vs_refused 'no record of its last run. To continue it, use --adopt' mirror "$MNT" "$usb"

echo "== plain copies of an encrypted library need consent, once"
secret=$CASE_DIR/secret
(umask 077 && echo 'a long passphrase' >"$WORK/key")
new_library "$secret" --encrypt --key-file "$WORK/key"
mkdir "$WORK/plain"
echo confidential >"$secret/note"
vs_refused 'add --plain' mirror "$secret" "$WORK/plain"
equal "the refused run has left" "$(ls -A "$WORK/plain")" ''
vs_refused 'add --plain' mirror --adopt "$secret" "$usb"
mirror 0 .copied 1 --plain "$secret" "$WORK/plain"
mirror 0 .complete true "$secret" "$WORK/plain"
MNT=$secret DATA=$secret.data vs_umount

echo "== the advice for a mergerfs pool can be followed"
command -v mergerfs >/dev/null || skip "mergerfs is missing"
mkdir -p "$top/pool" "$WORK/branch/backup"
mergerfs "$WORK/branch" "$top/pool"
mirror 1 .complete false "$MNT/blocked" "$top/pool/backup"
PATH=$BUILD:$PATH bash -c "$(grep -o 'vstackfs mirror .*' "$WORK/warnings")" </dev/null
exists "$top/pool/backup/moved"
vs_umount
