#!/usr/bin/env bash
# The settings of a folder follow it, no system call changes them, and they return from a mirror and from the disks.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../folder_lib.sh"

set_on() {
    control "{\"command\":\"folder\",\"inode\":$(stat -c %i "$1"),\"set\":$2}" | jq -r '.error // "ok"'
}

DISKS=(--disk="$CASE_DIR"/disk{1..5})
mkdir "$CASE_DIR"/disk{1..5} "$WORK/usb"
vs_mount "${DISKS[@]}"
mkdir -p "$MNT"/{a/b,plain,gone,inbox/card}
echo text >"$MNT/a/b/file"
equal "setting two" "$(set_on "$MNT/a/b" '{"limit":"5000000","disks":"home"}')" ok
equal "setting one" "$(set_on "$MNT/gone" '{"limit":"7000000"}')" ok
vs trash policy "$MNT/a" no-hold >/dev/null

set_on "$MNT/plain" '{"limit":"1000","mirror":"maybe"}' | finds 'mirror must be yes or no; nothing was changed'
set_on "$MNT/plain" '{"limit":"0"}' | finds 'limit must be'
set_on "$MNT/plain" '{"limit":1000}' | finds 'limit must be'
set_on "$MNT/plain" '{"keys":"x"}' | finds 'keys: not a setting'
set_on "$MNT/a/b/file" '{"limit":"1000"}' | finds 'not a folder'
set_on "$MNT/inbox/card" '{"limit":"1000"}' | finds 'the inbox has no settings'
rmdir "$MNT/inbox/card"

mv "$MNT/a/b" "$MNT/a/c"
equal "the attribute" "$(getfattr --absolute-names --only-values -n user.vstack.limit "$MNT/a/c")" 5000000
equal "listed attributes" "$(getfattr --absolute-names -m - "$MNT/a/c")" ""
refute setfattr -n user.vstack.limit -v 9000000 "$MNT/a/c"
refute setfattr -x user.vstack.limit "$MNT/a/c"
refute setfattr -n user.vstack.mirror -v no "$MNT/plain"
before=$(date +@%s.%N)
rmdir "$MNT/gone"
settings_are "after a rename and a deletion" "a no-hold" "a/c 5000000 home"
vs undo --since "$before" "$MNT/gone" >/dev/null
settings_are "after an undo" "a no-hold" "a/c 5000000 home" "gone 7000000"
equal "removing one" "$(set_on "$MNT/gone" '{"limit":"none"}')" ok

vs mirror "$MNT" "$WORK/usb" >/dev/null
run_workers
vs_umount
rm -r "$DATA"
vs recover --yes --data "$DATA" "${DISKS[@]}" >/dev/null
vs_mount
settings_are "after recover" "a no-hold" "a/c 5000000 home"

vs_umount
DATA=$CASE_DIR/new
vs_mount
vs mirror --restore "$WORK/usb" "$MNT" >/dev/null
settings_are "after a restore" "a no-hold" "a/c 5000000 home"
