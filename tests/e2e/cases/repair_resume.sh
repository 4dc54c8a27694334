#!/usr/bin/env bash
# The repair of a library that is too large to be checked at every start continues after kill -9, without waiting for
# the lost disk again, and writes nothing twice.
. "$(dirname "$0")/../lib.sh"

DISKS=()
for n in $(seq 12); do
    mkdir "$CASE_DIR/disk$n"
    DISKS+=(--disk "$CASE_DIR/disk$n")
done
vs_mount "${DISKS[@]}"
vs_umount
"$BUILD/bench/scale_library" --records "$DATA" 4300 100

mv "$CASE_DIR/disk2" "$CASE_DIR/lost"
vs_mount --repair-after 1
await "$PATIENCE_S" status_is '.repair.chunks_healed > 0' true
read -r healed left < <(vs_status '.repair | "\(.chunks_healed) \(.chunks_due)"')
vs_kill9
force_umount "$MNT"
echo "killed after $healed chunks, with $left left"

vs_mount_foreground --repair-after 3600
await "$PATIENCE_S" status_is '"\(.chunks_degraded) \(.repair.state)"' "0 idle"
timely finds 'continuing the repair' <"$CASE_DIR/vstackfs.err"
at_most "chunks repaired after the restart" "$(vs_status .repair.chunks_healed)" "$left"
equal "lost chunks" "$(vs_status .chunks_lost)" 0
