#!/usr/bin/env bash
# Random operations on one file that is read from the stores again and again: each answer is right, and
# nothing is removed from the stores while somebody reads it. SEED=S FSX_S=SECONDS: another run, or a longer one.
# limit: 7200
. "$(dirname "$0")/../lib.sh"

vs_mount -o cache=8M
for size in 48 1; do
    timeout $((${FSX_S:-5} + 4 * PATIENCE_S)) \
        "$ROOT/tests/e2e/fsx.py" "$MNT/file-$size" "${SEED:-1}" "${FSX_S:-5}" $((size * MIB)) || fail "$size MiB"
done
refute grep -E 'rebuilt|too few|cannot be read' "$DATA/vstackfs.log"
vs_remount
no_chunk_is_lost
