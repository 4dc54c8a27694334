#!/usr/bin/env bash
# A library with single parity stores two copies during an outage. Repair converts them during a deletion hold too, so that
# the state returns to ok without `gc --yes`. The copies stay on the nodes, because newer metadata may refer to them.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

make_bytes "$WORK/video" $((3 * INLINE))
mkdir "$WORK"/{1..5} "$WORK/away"
vs_mount --disk="$WORK"/{1..5}
vs redundancy config cold=rs:4+1 single_parity=yes --mount "$MNT" >/dev/null
stop_logged

echo "== a video is written while three of five disks are missing"
mv "$WORK"/{1..3} "$WORK/away/"
vs_mount
cp "$WORK/video" "$MNT/a.ts"
await "$PATIENCE_S" is_stored_as "$MNT/a.ts" replicate:2
vs backup "$WORK/backup" --mount "$MNT"
stop_logged

echo "== the disks are back, and a restore begins a hold"
mv "$WORK"/away/* "$WORK/"
vs restore "$WORK/backup" --data "$DATA" --set-aside
vs_mount
mkdir "$MNT/first change"
await "$PATIENCE_S" is_stored_as "$MNT/a.ts" rs:4+1
await "$PATIENCE_S" status_is .state ok
equal "the deletion hold" "$(vs_status .repair.deletion_hold)" true
same "$WORK/video" "$MNT/a.ts"
stop_logged

echo "== the backup, which refers to the two copies, still gives the video"
vs restore "$WORK/backup" --data "$DATA" --set-aside
mv "$WORK"/{1..3} "$WORK/away/"
vs_mount
is_stored_as "$MNT/a.ts" replicate:2 || fail "the restored metadata does not refer to the copies"
same "$WORK/video" "$MNT/a.ts"
vs_umount
