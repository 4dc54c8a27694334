#!/usr/bin/env bash
# A failing disk often dies during its drain. Its replacement must not be drained, too.
. "$(dirname "$0")/../lib.sh"

DISKS=()
for n in 1 2 3 4 5; do
    mkdir "$WORK/disk$n"
    DISKS+=(--disk "$WORK/disk$n")
done
mkdir "$WORK/new"
vs_mount "${DISKS[@]}"
make_bytes "$MNT/video" $((3 * MIB))
vs node drain n3 --mount "$MNT"
vs_umount
rm -r "$WORK/disk3"
vs_mount

vs node replace n3 "$WORK/new" --mount "$MNT"
equal "the state of the new disk" "$(vs_status '.nodes[2].state')" up
await "$PATIENCE_S" status_is .chunks_degraded 0
vs_remount
equal "its state after a restart" "$(vs_status '.nodes[2].state')" up
vs_umount
