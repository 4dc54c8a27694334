#!/usr/bin/env bash
# Unraid's parity of one data disk is a copy of it. As docs/guide/MIGRATION.md says, one setup erases it, and the next keeps the files.
. "$(dirname "$0")/../nas_lib.sh"
. "$ROOT/tests/e2e/unraid_lib.sh"
truncate -s 1G "$DISKS"/{data,parity}.img
unraid_format "$DISKS/data.img"
unraid_edit "$DISKS/data.img" cp "$WORK/video" .
unraid_parity p "$DISKS"/{parity,data}.img
for name in data parity; do
    new_disk $name
    give_serial $name "DISK-${name^^}"
    partx --update "$DISKS/$name"
done
for name in new1 new2; do
    new_disk $name 1G
    give_serial $name "NEW-$name"
done
nas_install nas
nas_plug_loop_devices

before=$(changes_of data)
exits 1 nas_setup --disk /dev/disk/by-id/data
says 'cannot use DISK-DATA \(not blank: the same file system as on'
nas_dialog 'see=library [' 'key=2-4\n' 'see=number [no]' 'key=rity\n' 'see=or "none" [none]' 'key=\n' see=Encrypt 'key=\n' see=alerts 'key=none\n' \
    see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=ERASE 1 used disk' 'key=y\n'
says 'DISK-DATA +not blank: the same file system as on'
equal "sectors of the data disk" "$(changes_of data)" "$before"

SETUP_OPTIONS='--alert-url-file none' nas_dialog 'see=to add' 'key=1\n' 'see=Files of DISK-DATA' 'key=\n' 'see=Set this up?' 'key=y\n' 'see=Start the move?' 'key=y\n'
await "$PATIENCE_S" nas test ! -e /var/lib/vstack/move.json
nas cmp /case/video /mnt/videos/video
