#!/usr/bin/env bash
# The threads that a copy has started exit when the mount is idle, and start again for the next read.
. "$(dirname "$0")/../lib.sh"

has_few_threads() {
    local tasks=("/proc/$(vs_worker_pid)/task"/*)
    [ ${#tasks[@]} -le 36 ]
}

make_bytes "$WORK/video" $((4 * CHUNK))
vs_mount
cp "$WORK/video" "$MNT/"
await "$PATIENCE_S" has_few_threads
same "$WORK/video" "$MNT/video"
vs_umount
