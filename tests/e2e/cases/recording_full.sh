#!/usr/bin/env bash
# A recording that fills the disks gets ENOSPC and keeps what fitted. In the inbox it is interrupted, even if its writer
# renames it from a temporary name, and it can be resumed. A failed overwrite leaves the old version.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/recording_lib.sh"

need_root "it mounts small disks"
disks=()
for n in 1 2 3 4 5; do
    mkdir "$CASE_DIR/disk$n"
    mount -t tmpfs -o size=100M disk "$CASE_DIR/disk$n"
    disks+=(--disk "$CASE_DIR/disk$n")
done
at_exit() {
    umount -l "$CASE_DIR"/disk?
}
bytes=$WORK/bytes
make_bytes "$bytes" $((300 * MIB))
vs_mount -o commit=3600 "${disks[@]}"
echo old >"$MNT/old.ts"
free=$(($(stat -f -c '%a * %S' "$MNT")))

refute dd if="$bytes" of="$MNT/inbox/camera.ts.part" bs=1M
grep -q 'No space left' "$CASE_DIR/said" || fail "dd reported: $(cat "$CASE_DIR/said")"
mv "$MNT/inbox/camera.ts.part" "$MNT/inbox/camera.ts"
kept=$(stat -c %s "$MNT/inbox/camera.ts")
echo "$kept of $free bytes of free space are kept"
at_least "bytes that are kept" "$kept" $((free / 2))
timely at_least "bytes that are kept" "$kept" $((free * 9 / 10))
grep -q "camera.ts.part: the library is full -> a write at offset $kept gets ENOSPC" "$DATA/vstackfs.log"
refute cp "$bytes" "$MNT/old.ts"
await_releases
equal "after a failed overwrite" "$(cat "$MNT/old.ts")" old
is_interrupted "$MNT" camera.ts

vs_remount "${disks[@]}"
is_interrupted "$MNT" camera.ts
holds_start "$MNT/inbox/camera.ts" "$bytes" "$kept"
for n in 1 2 3 4 5; do mount -o remount,size=400M "$CASE_DIR/disk$n"; done
has_free_space() {
    [ $(($(stat -f -c '%a * %S' "$MNT"))) -gt $((300 * MIB)) ]
}
await "$PATIENCE_S" has_free_space
dd if="$bytes" iflag=skip_bytes skip="$kept" bs=1M count=5 status=none >>"$MNT/inbox/camera.ts"
published "$MNT/camera.ts"
holds_start "$MNT/camera.ts" "$bytes" $((kept + 5 * MIB))
vs_umount
