#!/usr/bin/env bash
# Content of a run's snapshot yields to new data before the run has read it. The run is then not complete, and keeps the earlier
# copy. It does not take the newer content for that of the snapshot.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/trash_lib.sh"
. "$ROOT/tests/e2e/mirror_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"

disks=()
for n in 1 2 3 4 5; do
    small_disk "$CASE_DIR/d$n" 40M
    disks+=(--disk "$CASE_DIR/d$n")
done
at_exit() { unmount_small_disks "$CASE_DIR"/d[1-5]; }
vs_mount "${disks[@]}" --superblock-size 64M
usb=$CASE_DIR/usb
mkdir "$usb" "$MNT/work"
vs trash policy "$MNT/work" no-hold >/dev/null
for version in 1 2 3; do make_bytes "$WORK/$version" $((8 * MIB)); done
cp "$WORK/1" "$MNT/work/edit"
echo deleted >"$MNT/work/notes"
mirror 0 .complete true "$MNT" "$usb"

cp "$WORK/2" "$MNT/work/edit"
rm "$MNT/work/notes"
make_bytes "$MNT/0first" 4096
"$VSTACKFS" mirror --json --bwlimit 1K "$MNT" "$usb" >"$WORK/report" &
run=$!
has_begun() { find "$usb/.vstackfs-mirror/staged" -name '*.part' -size 4k | finds .; }
await "$PATIENCE_S" has_begun
send_signal STOP $run
snapshot=$MNT/.vstack/snapshots/$(readlink "$MNT/.vstack/snapshots/now")
cp "$WORK/3" "$MNT/work/edit"
has_yielded() { [ "$("$SYS" open "$snapshot/work/edit" r | sed -n '$p')" = ENODATA ]; }
for _ in {1..40}; do
    ! has_yielded || break
    rm -f "$MNT/work/filler"
    cp "$WORK/1" "$MNT/work/filler"
    echo more >>"$MNT/work/filler"
done
has_yielded
send_signal CONT $run
status=0
wait $run || status=$?
cat "$WORK/report"
equal "the run" "$status $(jq -c '[.complete, (.failed[].path | sub(".*/"; ""))]' "$WORK/report")" '1 [false,"edit"]'
same "$WORK/1" "$usb/work/edit"
equal "the deleted file" "$(cat "$usb"/.vstackfs-mirror/kept/*/work/notes)" deleted
await "$PATIENCE_S" has_problem mirror_failed

mirror 0 .complete true "$MNT" "$usb"
same "$WORK/3" "$usb/work/edit"
absent "$usb/work/notes"
await "$PATIENCE_S" lacks_problem mirror_failed
