#!/usr/bin/env bash
# Which holds raise an alarm, what an alarm freezes in a mirror, and that a wrong clock expires nothing.
# The case year has the ordinary work that must raise none.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

alarms() {
    trash ls --json | jq -r '[.entries[] | select(.alarm).path] | unique | join(" ")'
}
alarms_are() {
    [ "$(alarms)" = "$1" ]
}
old_files() { # PATH...
    local path
    for path; do mkdir -p "${path%/*}" && echo "$path" >"$path"; done
    touch -d '2 months ago' "$@"
}

usb=$WORK/usb offsite=$CASE_DIR/offsite
set_clock 0
mount_with_clock
trash config days=7 >/dev/null # Its expiry is checked below.
mkdir "$usb" "$MNT"/{archive,scratch}
trash policy "$MNT/archive" hold >/dev/null
trash policy "$MNT/scratch" off >/dev/null

# ---- the alarm follows the content ----

make_bytes "$MNT/archive/video" $((CHUNK + 5000))
printf edit | dd of="$MNT/archive/video" bs=1 seek=9 conv=notrunc status=none # It now lacks a SHA-256.
trash release >/dev/null
touch -d '1 month ago' "$MNT/archive/video"
cp "$MNT/archive/video" "$WORK/video"
cp "$WORK/video" "$MNT/scratch/copy"
touch "$MNT/archive/video"
mv "$MNT/archive/video" "$MNT/archive/Thumbs.db"
rm "$MNT/archive/Thumbs.db"
equal "alarms while a copy exists" "$(alarms)" ''
rm "$MNT/scratch/copy"
equal "alarms without it" "$(alarms)" archive/Thumbs.db
mkdir "$MNT/archive/again" && cp "$WORK/video" "$MNT/archive/again/video"
equal "alarms with a new one" "$(alarms)" ''
touch -d '1 month ago' "$MNT/archive/again/video"
rm "$MNT/archive/again/video"
trash release "$MNT/archive/again" >/dev/null
vs_umount && mount_with_clock
equal "after the release of one copy" "$(vs_status '"\(.state) \(.trash.held_files)"')" 'ok 1'

# An interrupted copy is completed much later.
head -c 100000 "$WORK/video" >"$MNT/archive/half" && touch -d yesterday "$MNT/archive/half"
cp "$WORK/video" "$MNT/archive/half"
await "$PATIENCE_S" alarms_are ''

sample=$(make_video mkv small)
cp "$sample" "$MNT/upgraded.mkv" && touch -d '1 month ago' "$MNT/upgraded.mkv" && described
head -c 70000 "$(make_video mp4 small)" >"$MNT/upgraded.mkv"
await "$PATIENCE_S" alarms_are upgraded.mkv
cp "$(make_video mp4 small)" "$MNT/upgraded.mkv"
await "$PATIENCE_S" alarms_are ''
trash release >/dev/null

# ---- the same loss by another name or command ----

old_files "$MNT"/seeds/{1..100}.mkv
cp -al "$MNT/seeds" "$MNT/shows"
trash policy "$MNT/seeds" no-hold >/dev/null
rm -r "$MNT/shows" "$MNT/seeds"
run_hours 2
trash_is .trash.alarm_files 100
trash release >/dev/null

since=$(with_clock now)
old_files "$WORK"/card/DCIM/{1..100}.mp4
redundant_storage
"$VSTACKFS" import --move "$WORK/card" "$MNT" >/dev/null 2>&1
with_clock vs undo --since "$since" "$MNT" | finds 'may be the last copy'
equal "what emptying leaves" "$(trash empty --json | jq -c '.trash | [.files, .alarm_files]')" '[100,100]'
trash restore "$MNT/DCIM" >/dev/null

# ---- a mirror freezes only what the alarm concerns ----

new_library "$offsite"
old_files "$MNT"/archive/{a,b} "$MNT/other/c"
for dest in "$usb" "$offsite"; do mirror 0 .complete true --keep 29d --overdue never "$MNT" "$dest"; done
echo second >"$MNT/archive/a" && touch -d '1 month ago' "$MNT/archive/a"
trash release >/dev/null
mirror 0 .removed 1 "$MNT" "$usb"
echo third >"$MNT/archive/a"
mv "$MNT/archive/b" "$MNT/archive/b.locked" && echo noise >"$MNT/archive/b.locked"
rm -r "$MNT/DCIM" "$MNT/other/c"
run_hours 2
for dest in "$usb" "$offsite"; do mirror 1 '[.frozen, .removed]' '[102,1]' "$MNT" "$dest"; done
run_days 31
with_clock mirror 1 '[.frozen, .expired_runs]' '[102,1]' "$MNT" "$usb"
equal "kept files" "$(find "$usb/.vstackfs-mirror/kept" -type f -printf '%f ')" 'a '
equal "the frozen copy" "$(cat "$usb/archive/a")" second

# The release counts in the second library too, which still keeps the files.
trash release "$MNT/DCIM" >/dev/null
with_clock mirror 1 '[.frozen, .removed]' '[2,100]' "$MNT" "$offsite"
equal "the second library" "$(MNT=$offsite vs_status '"\(.state) \(.trash.held_files)"')" 'ok 0'

# The remedy for an old alarm leaves newer work alone, also when it is repeated.
echo newer >"$MNT/archive/newer"
await "$PATIENCE_S" status_is '.advice | contains("--damaged")' true
with_clock vs undo --since 40d --damaged "$MNT/other" | finds 'damaged files: 0'
for _ in 1 2; do with_clock vs undo --since 40d --damaged "$MNT/archive"; done
equal "the archive" "$(files_in "$MNT/archive")" "a=second b=$MNT/archive/b newer=newer"
trash release >/dev/null
trash empty >/dev/null

# ---- a clock that is behind is set, and one that is ahead comes back ----

run_days 2
vs_umount
set_clock -87600 $running
mount_with_clock
rm "$MNT/upgraded.mkv"
with_clock mirror 0 .complete true "$MNT" "$usb"
for days in 10 34 400 10; do
    vs_umount
    set_clock $((hours + 24 * days)) $running
    mount_with_clock
    with_clock mirror 0 .expired_runs 0 "$MNT" "$usb"
    equal "the trash after $days days" "$(trashed)" deleted:upgraded.mkv
done
hours=$((hours + 240))
run_until trash_is .trash.files 0

# ---- silent holds do not pile up unseen ----

vs_umount
small_disk "$CASE_DIR/small" 128M
at_exit() { unmount_small_disks "$CASE_DIR/small"; }
DATA=$CASE_DIR/small-data
vs_mount --disk "$CASE_DIR/small"
trash policy "$MNT" hold >/dev/null
quarter=$(($(vs_status .space.room_bytes) / 4))
make_bytes "$MNT/draft" "$quarter"
rm "$MNT/draft"
cured_at_once held_space 'trash release'
make_bytes "$MNT/clip.mp4" "$quarter"
rm "$MNT/clip.mp4"
await "$PATIENCE_S" has_problem held_space
problems_of held_space | finds '1 may be the last copy'
refute remedy_of held_space 'trash release'
cured_by held_space trash release "$MNT/clip.mp4"
