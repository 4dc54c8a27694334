#!/usr/bin/env bash
# Deleting a file frees space even when the nodes are too full for the metadata log, which then catches up.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

data_on_small_disk
NODES=$DATA DATA=$WORK/data # The metadata has space.
at_exit() { ! is_mounted || vs_umount; umount "$NODES"; }
mkdir "$NODES"/{1..5}
make_bytes "$WORK/video" $((10 * CHUNK))
vs_mount_foreground --disk="$NODES"/{1..5}
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged

count=0
fallocate -l "$(($(stat -f -c '%a * %S' "$NODES") - MIB))" "$NODES/filler"
for bytes in $((4 * CHUNK)) $MIB $((2 * INLINE)); do # This uses up what the nodes have preallocated.
    while dd if="$WORK/video" of="$MNT/$((++count))" bs="$bytes" count=1 conv=fsync 2>/dev/null; do :; done
done
log_is_refused() {
    head -c "$INLINE" /dev/urandom >"$MNT/small"
    grep -q 'log on the nodes: No space left' "$CASE_DIR/vstackfs.err"
}
await "$PATIENCE_S" log_is_refused
used_kib() { du -sk "$NODES" | cut -f 1; }
full_kib=$(used_kib)
rm "$MNT/video"
vs trash empty --mount "$MNT" >/dev/null
is_freed() { [ "$(used_kib)" -lt $((full_kib - 10 * CHUNK / 1024)) ]; }
await "$PATIENCE_S" is_freed
rm "$NODES/filler" # The reserve of the nodes may be larger than the video.
await "$PATIENCE_S" is_logged
vs_umount
