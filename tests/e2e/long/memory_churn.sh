#!/usr/bin/env bash
# The memory of a mount stops growing while files are created and deleted, with the trash on.
# limit: 3600
. "$(dirname "$0")/../lib.sh"

ROUNDS=${ROUNDS:-12} FILES_PER_ROUND=48000 # The caches of the metadata are full after about eight.
SLACK_BYTES_PER_FILE=96 # The databases' caches and the allocator vary.

anonymous_kib() { awk '/^RssAnon/ { print $2 }' "/proc/$(vs_worker_pid)/status"; }
churn() {
    python3 - "$MNT" "$1" $FILES_PER_ROUND <<'PY'
import os, sys
for first in range(0, int(sys.argv[3]), 500):
    paths = [f'{sys.argv[1]}/{sys.argv[2]}-{first + n}' for n in range(500)]
    for path in paths:
        with open(path, 'wb') as file:
            file.write(os.urandom(200))
    for path in paths:
        os.unlink(path)
PY
}

need_root "it mounts a tmpfs, on which commits are fast"
mkdir -p "$DATA"
mount -t tmpfs -o mode=700 data "$DATA"
at_exit() { umount -l "$DATA"; }
vs_mount
sizes=()
for round in $(seq "$ROUNDS"); do
    churn "$round"
    sizes+=("$(anonymous_kib)")
    echo "$((round * FILES_PER_ROUND)) files: $((sizes[-1] / 1024)) MiB"
done
at_most "KiB of growth in the last three rounds" $((sizes[-1] - sizes[-4])) $((3 * FILES_PER_ROUND * SLACK_BYTES_PER_FILE / 1024))
vs_umount
