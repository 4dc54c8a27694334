#!/usr/bin/env bash
# The cost of a limit on a large folder, through a real mount: at the start, in memory, and for each write and new file.
#
#   make build/release/bench/scale_library
#   [BUILD=DIR] [FILES=1000000] bench/folder_limit.sh      The files are in one directory, which is the worst case.
. "$(dirname "${BASH_SOURCE[0]}")/../tests/e2e/lib.sh"

FILES=${FILES:-1000000} WRITES=50000 CLIPS=500
PATIENCE_S=3600
FOLDER=$MNT/folder

# Prints the CPU time of the mount in µs, which a busy machine distorts less than elapsed time.
cpu_us() {
    awk -v hz="$(getconf CLK_TCK)" '{ printf "%d\n", ($14 + $15) * 1000000 / hz }' "/proc/$worker/stat"
}

# cost NAME COUNT COMMAND...
cost() {
    local before
    before=$(cpu_us)
    "${@:3}"
    echo "$1 $((($(cpu_us) - before) / $2)) us_cpu"
}

write_blocks() {
    dd if=/dev/zero of="$FOLDER/large" bs=4K count=$WRITES status=none
    rm "$FOLDER/large"
}

# As a recorder does: write a file, delete one, and look at the free space.
turn_over() {
    python3 - "$FOLDER" $CLIPS <<'PYTHON'
import os, sys
for n in range(int(sys.argv[2])):
    with open(f'{sys.argv[1]}/clip', 'wb') as clip:
        clip.write(bytes(1000))
    os.unlink(clip.name)
    os.statvfs(sys.argv[1])
PYTHON
}

# measure NAME [COMMAND...]: the command returns when the mount is ready.
measure() {
    local start
    vs_umount
    start=$EPOCHREALTIME
    vs_mount
    echo "$1_mount $(awk "BEGIN { print $EPOCHREALTIME - $start }") s"
    "${@:2}" >/dev/null
    worker=$(vs_worker_pid)
    echo "$1_ready $(awk "BEGIN { print $EPOCHREALTIME - $start }") s"
    echo "$1_start $(($(cpu_us) / 1000)) ms_cpu"
    echo "$1_memory $(awk '$1 == "RssAnon:" { print int($2 / 1024) }' "/proc/$worker/status") MiB"
    for _ in 1 2 3; do
        cost "$1_write" $WRITES write_blocks
        cost "$1_clip" $CLIPS turn_over
    done
}

vs_mount
vs_umount
"$BUILD/bench/scale_library" --names "$DATA" "$FILES"
vs_mount
run_workers
measure plain run_workers
vs folder "$FOLDER" limit=1T >/dev/null
is_counted() { vs folder "$FOLDER" && run_workers; }
measure limited is_counted
