#!/usr/bin/env bash
# Bytes that write() has accepted are stored, although the disks or the staging space fill up.
. "$(dirname "$0")/../lib.sh"

need_root "it mounts small disks"
disks=()
for n in 1 2 3 4 5; do
    mkdir "$CASE_DIR/disk$n"
    mount -t tmpfs -o size=100M disk "$CASE_DIR/disk$n"
    disks+=(--disk "$CASE_DIR/disk$n/node")
    mkdir "$CASE_DIR/disk$n/node"
done
at_exit() {
    umount -l "$CASE_DIR"/disk?
}
make_bytes "$WORK/video" $((12 * MIB))

vs_mount -o commit=3600,staging=2M "${disks[@]}"
"$ROOT/tests/e2e/pieces.py" "$WORK/video" "$MNT/one" &
first=$!
"$ROOT/tests/e2e/pieces.py" "$WORK/video" "$MNT/two"
wait "$first"
vs_remount -o commit=3600 "${disks[@]}"
same "$WORK/video" "$MNT/one"
same "$WORK/video" "$MNT/two"

while [ $(($(stat -f -c '%a * %S' "$MNT"))) -gt $((52 * MIB)) ]; do
    cp "$WORK/video" "$MNT/$((n += 1))"
done
"$ROOT/tests/e2e/full_writer.py" "$MNT" "$CASE_DIR"/disk?
grep -q 'second: the library is full' "$DATA/vstackfs.log"
vs_umount
