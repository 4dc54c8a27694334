#!/usr/bin/env bash
# Unraid's parity of three XFS disks has a valid superblock. Setup offers no files of it, mounts it for nobody, and takes no data
# disk for it. A used disk can be erased for the mirror.
. "$(dirname "$0")/../nas_lib.sh"
. "$ROOT/tests/e2e/unraid_lib.sh"
array=(data1 data2 data3 parity)

# connect NAME SERIAL
connect() {
    new_disk "$1"
    give_serial "$1" "$2"
    partx --update "$DISKS/$1"
}
update_parity() {
    truncate -s 0 "$DISKS/parity.img"
    truncate -s 1G "$DISKS/parity.img"
    unraid_parity p "$DISKS/parity.img" "${@/%/.img}"
}
# The images were changed below their loop devices.
forget_cached_sectors() { for name in "${array[@]}"; do blockdev --flushbufs "$(readlink "$DISKS/$name")"{,p1}; done; }
all_changes() { for name in "${array[@]}"; do changes_of "$name"; done; }
# writes_nothing STEP...: setup fails after that dialog.
writes_nothing() {
    local before
    before=$(all_changes)
    exits 1 nas_dialog "$@"
    equal "sectors written" "$(all_changes)" "$before"
}
# crash_after_writing NAME FILE
crash_after_writing() {
    unraid_edit "$DISKS/$1.img" sh -ec "echo $2 >Shows/$2; sync -f .; xfs_io -x -c 'shutdown -f' ."
    forget_cached_sectors
}
quit=('see=library [' 'key=\x04')

for n in 1 2 3; do
    truncate -s 1G "$DISKS/data$n.img"
    unraid_format "$DISKS/data$n.img"
    unraid_edit "$DISKS/data$n.img" sh -ec "mkdir Shows; head -c 5000 /dev/urandom >Shows/$n; sha256sum Shows/$n" >>"$WORK/sums"
    connect data$n DATA-000$n
done
update_parity "$DISKS"/data{1,2,3}
connect parity PARITY-1001
nas_install nas
nas_plug_loop_devices

echo "== disks with the same history: the parity mounts, and only the owner knows it"
mount --mkdir -o ro,norecovery "$(readlink "$DISKS/parity")p1" "$WORK/garbage"
exists "$WORK/garbage/Shows/0"
umount "$WORK/garbage"
writes_nothing 'see="Parity" [unknown]' 'key=\n'
equal "disks that are withheld" "$(grep -c '^  - .*one of 4 disks is parity' "$WORK/out")" 4
writes_nothing 'see="Parity" [unknown]' 'key=9999\n' 'see=type the end' 'key=1001\n' "${quit[@]}"
says 'PARITY-1001 +not blank: the parity of 3 other disks'
equal "disks with files" "$(grep -c 'DATA-000. *xfs: 1 file' "$WORK/out")" 3
before=$(all_changes)
exits 1 nas_setup --disk=/dev/disk/by-id/{data1,data2,data3,parity}
says 'one of 4 disks is parity'
equal "sectors written" "$(all_changes)" "$before"

echo "== a data disk was not unmounted cleanly, and the parity is readable: the owner's word counts"
crash_after_writing data2 late
writes_nothing 'see="Parity" [unknown]' 'key=1001\n' 'see=library [' 'key=2\n'
says 'DATA-0002 is not erased \(its xfs is damaged'

echo "== neither a data disk nor the parity is readable: the parity may be needed, and is not erased"
unraid_edit "$DISKS/data1.img" sh -ec 'echo other >Shows/another; sha256sum Shows/another' >>"$WORK/sums"
unraid_edit "$DISKS/data2.img" sh -ec 'mkdir Shows/Season; mv Shows/late Shows/Season; sha256sum Shows/Season/late' >>"$WORK/sums"
update_parity "$DISKS"/data{1,2,3}
crash_after_writing data3 later
writes_nothing 'see="Parity" [unknown]' 'key=1001\n' 'see=library [' 'key=4\n'
says 'PARITY-1001 is not erased \(its xfs is damaged'

echo "== the usual array: only the parity is unreadable; no option erases it"
unraid_edit "$DISKS/data3.img" sha256sum Shows/later >>"$WORK/sums"
update_parity "$DISKS"/data{1,2,3}
forget_cached_sectors
before=$(all_changes)
exits 1 nas_setup --disk=/dev/disk/by-id/{data1,data2,data3,parity}
says 'cannot use PARITY-1001 \(not blank: the parity of 3'
equal "sectors written" "$(all_changes)" "$before"
SETUP_OPTIONS='--disk /dev/disk/by-id/parity' writes_nothing 'see="Parity"' 'key=1001\n'
says 'cannot use PARITY-1001'

echo "== a used disk for the mirror: not by an option, and not with a wrong serial number"
new_disk usb 1G
give_serial usb USB-2001
mkfs.ext4 -q -J size=4 -T largefile -L Holidays -d "$WORK/bin" "$DISKS/usb"
nas_plug_disks
before=$(changes_of usb)
library=('see=PARITY-1001, the only one' 'key=1001\n' 'see=library [' 'key=1-4\n' see=DATA-0001 'key=\n' see=DATA-0002 'key=\n' see=DATA-0003 'key=\n'
    'see=number [no]' 'key=1001\n')
SETUP_OPTIONS='--mirror /dev/disk/by-id/usb' writes_nothing "${library[@]}"
says 'it seems to be the parity of these disks'
says 'cannot use USB-2001'
writes_nothing "${library[@]}" 'see=or "none" [none]' 'key=5\n' 'see=number [no]' 'key=1001\n'
says 'ext4, "Holidays": [0-9]+ files'
says 'USB-2001 is not erased'
equal "sectors of the mirror's disk" "$(changes_of usb)" "$before"

echo "== the parity and that disk are erased, and every file moves in"
nas_dialog "${library[@]}" 'see=or "none" [none]' 'key=5\n' 'see=number [no]' 'key=2001\n' see=Encrypt 'key=\n' see=alerts 'key=none\n' \
    see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=ERASE 2 used disks' 'key=y\n' 'see=Start the move?' 'key=y\n'
says 'USB-2001, as /mnt/mirror; all that it holds is destroyed'
await "$PATIENCE_S" nas test ! -e /var/lib/vstack/move.json
equal files "$(nas_status .files)" 6
nas systemctl start vstack-mirror@main
for place in videos mirror; do nas sh -c "cd /mnt/$place && sha256sum --check /case/sums"; done
