#!/usr/bin/env bash
# Problems that the trash causes name it, and end with its commands. No remedy deletes anything as it is printed.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

need_root "it mounts small disks"
D=$CASE_DIR/disk
at_exit() { unmount_small_disks "$D"?; }
mount_empty_disks() { # SIZE NUMBER...
    local n
    for n in "${@:2}"; do
        mkdir -p "$D$n"
        ! mountpoint -q "$D$n" || umount -l "$D$n"
        mount -t tmpfs -o "size=$1" disk "$D$n"
    done
}
# empty_as_advised CAUSE
empty_as_advised() {
    local before command
    before=$(trashed "$MNT")
    paste_remedy "$1" 'trash empty'
    equal "the trash after the remedy as printed" "$(trashed "$MNT")" "$before"
    command=$(remedy_of "$1" 'trash empty')
    PATH=$(dirname "$VSTACKFS"):$PATH bash -c "${command/ --dry-run/}"
}

echo "== after three lost disks, every file is repaired from the mirror, except a held duplicate in the trash"
mount_empty_disks 600M 1 2 3 4 5
vs_mount --disk "${D}1" --disk "${D}2" --disk "${D}3" --disk "${D}4" --disk "${D}5"
mkdir "$MNT/archive" "$WORK/usb"
trash policy "$MNT/archive" hold
make_bytes "$WORK/video" 200000
cp "$WORK/video" "$MNT/archive/a.bin"
cp "$WORK/video" "$MNT/archive/Tom's copy.bin"
rm "$MNT/archive/Tom's copy.bin"
vs mirror --yes "$MNT" "$WORK/usb" >/dev/null
vs_umount
mount_empty_disks 600M 1 2 3
vs_mount
for n in 1 2 3; do vs node replace n$n "$D$n" --give-up-files --mount "$MNT"; done
await "$PATIENCE_S" status_is '.problems[0] | "\(.cause) \(.files)"' 'chunks_lost ["archive/a.bin"]'
cured_by_pasting chunks_lost 'mirror --restore --damaged'
same "$WORK/video" "$MNT/archive/a.bin"
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' 'ok 2'
problems_of trash_damaged | finds -F "archive/Tom's copy.bin"
await "$PATIENCE_S" grep -qx 'vstack_mount_verdict{state="ok"} 1' "$MNT/.vstack/metrics"

echo "== a damaged file that comes back from the trash is lost again, for those who poll too"
trash restore "$MNT/archive/Tom's copy.bin"
await "$PATIENCE_S" grep -qx 'vstack_mount_verdict{state="lost"} 1' "$MNT/.vstack/metrics"
status_is '.lost_files | tojson' "[\"archive/Tom's copy.bin\"]"
rm "$MNT/archive/Tom's copy.bin"

release_and_empty() {
    while remedy_of trash_damaged 'trash release' >/dev/null; do paste_remedy trash_damaged 'trash release'; done
    empty_as_advised trash_damaged
}
cured_by trash_damaged release_and_empty
await "$PATIENCE_S" status_is '"\(.state) \(.chunks_lost)"' 'ok 0'
same "$WORK/video" "$MNT/archive/a.bin"
vs_umount

echo "== the trash takes the space that a repair needs"
DATA=$CASE_DIR/second
mount_empty_disks 600M 1 2 3 4 5 6
vs_mount --disk "${D}1" --disk "${D}2" --disk "${D}3" --disk "${D}4" --disk "${D}5" --disk "${D}6" --repair-after 1
make_bytes "$WORK/video" $((2 * CHUNK))
for n in 1 2 3 4; do cp "$WORK/video" "$MNT/kept$n.bin"; done
head -c 60M /dev/zero | tr '\0' x >"$MNT/deleted.bin"
touch -d yesterday "$MNT/deleted.bin" # A draft would give way by itself.
rm "$MNT/deleted.bin"
await_full_redundancy
for n in 1 2 3 4 5 6; do mount -o "remount,size=$(($(df -k --output=used "$D$n" | tail -n 1) + 64))k" "$D$n"; done # They are full now.
lose_disks "${D}3"/*
await "$PATIENCE_S" status_is '.repair.chunks_failed + .repair.chunks_blocked > 0' true
reported vs status --mount "$MNT" | finds -E '^  space .* % full, [0-9]+ % with the trash'
empty_as_advised node_full
await "$PATIENCE_S" status_is .chunks_degraded 0
for n in 1 2 3 4; do same "$WORK/video" "$MNT/kept$n.bin"; done
