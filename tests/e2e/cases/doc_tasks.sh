#!/usr/bin/env bash
# The tasks of docs/guide/TASKS.md print what the page shows, on separate disks, each after the accident that it is about.
. "$(dirname "$0")/../doc_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
export VSTACK_CONFIG_DIR=$WORK/etc

at_exit() {
    unmount_small_disks /mnt/disk{1..5} /mnt/usb /mnt/card
}

# A loop device counts as a hard disk, which `status` would show as asleep at times.
new_disk() {
    small_disk "$1" 16G
    setfattr -n user.vstack.disk -v ssd "$1"
}

task() {
    DOC_CONSOLE_PROMPT='$' python3 "$ROOT/tests/e2e/doc_console.py" "$WORK/page.md" "## $1"
}

has_originals() {
    diff -r -x inbox -x '.vstack*' originals "$MNT"
}

stop_mount() {
    await "$PATIENCE_S" nodes_have_all_metadata
    vs_umount
}

cp "$ROOT/docs/guide/TASKS.md" page.md
for disk in /mnt/disk{1..5} /mnt/usb /mnt/card; do new_disk "$disk"; done
mkdir -p originals/{family,holiday/DCIM}
cp holiday.mkv wedding.mkv
cp wedding.mkv originals/family
cp "$(make_video mp4 small)" originals/holiday/DCIM/beach.mp4
cp "$(make_video mov small)" originals/holiday/DCIM/sunset.mov
cp -r originals/holiday/DCIM /mnt/card
touch -d '1 week ago' /mnt/card/DCIM/*

task "Create a library"
task "Store a video, and delete the original"
task "Move the files of a disk or card in"
task "Make a backup"
vs scrub --wait
task "Check the library"

rm -r "$MNT/family"
task "Restore a deleted folder"
has_originals

sleep 1 # The page gives the time in whole seconds.
sed -i "s/2026-03-01 14:30:00 UTC/$(date -u '+%F %T UTC')/" page.md
for video in "$MNT"/holiday/DCIM/{beach.mp4,sunset.mov}; do
    head -c 200000 /dev/urandom >"$video"
    mv "$video" "$video.locked"
done
await "$PATIENCE_S" status_is .trash.held_files 2
task "Undo what a program has done"
has_originals

# The page's second step mounts the new disk, between its two commands.
stop_mount
umount /mnt/disk3
vs_mount
DOC_CONSOLE_PROMPT='$' typed docs/guide/TASKS.md "## Replace a failed disk" 'node replace'
new_disk /mnt/disk3
DOC_CONSOLE_PROMPT='$' typed docs/guide/TASKS.md "## Replace a failed disk" status
await "$PATIENCE_S" status_is .state ok

stop_mount
rm -r "$DATA"
task "Recover from a lost system disk"
has_originals

stop_mount
rm -r "$DATA"
for disk in /mnt/disk{1..5}; do
    umount "$disk"
    new_disk "$disk"
done
task "Create a library"
task "Restore everything from the backup"
has_originals
vs mirror "$MNT" /mnt/usb

stop_mount
for disk in /mnt/disk{1,2,4}; do
    umount "$disk"
    new_disk "$disk"
done
vs_mount
DOC_CONSOLE_PROMPT='$' typed docs/guide/TASKS.md "## Repair after three lost disks" 'status|mirror|fsck'
await "$PATIENCE_S" status_is '[.problems[].cause] | join(" ")' chunks_lost
DOC_CONSOLE_PROMPT='$' typed docs/guide/TASKS.md "## Repair after three lost disks" 'node replace'
has_originals
await "$PATIENCE_S" status_is .state ok
vs_umount
