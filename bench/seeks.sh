#!/usr/bin/env bash
# Concurrent streams from five simulated hard disks (tests/e2e/simulated_disk.c), through a real mount.
# Prints the share of the sequential rate: the time to transfer the videos, divided by the disks' busy time.
#
#   [BUILD=DIR] bench/seeks.sh      DIR has the programs, of any version; default: build/release
#
#   STREAMS=10 VIDEO_MIB=600        number and size of the videos; these need 10 GiB in BUILD
#   UPLOADS=STREAMS                 how many are uploaded at the same time
#   PLAY_MBIT=0                     the pace of each stream; 0 reads at full speed
#   CACHE=2G                        the mount's -o cache; this is the default with 8 GiB of memory
#   CLUSTER=1                       use vstack-node processes
#   SCRUB=1                         scrub meanwhile; then only the throughput and the longest wait are meaningful
#   PERCENT_MIN=N                   for tests: fail below this share, and be patient with slow nodes
. "$(dirname "${BASH_SOURCE[0]}")/../tests/e2e/cluster_lib.sh"

STREAMS=${STREAMS:-10} VIDEO_MIB=${VIDEO_MIB:-600}
UPLOADS=${UPLOADS:-$STREAMS}

start() {
    if [ -z "${CLUSTER:-}" ]; then
        vs_mount --superblock-size 1G -o "cache=${CACHE:-2G}"
    else
        cl_daemons
        cl_mount "$MNT" -o "cache=${CACHE:-2G}"
    fi
}

stop() {
    vs_umount
    [ -z "${CLUSTER:-}" ] || cl_down
}

start
stop
for node in "$DATA"/nodes/n?; do
    python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.vstack.disk", b"hdd")' "$node"
done
start
python3 "$ROOT/bench/seeks.py" upload "$MNT" "$STREAMS" "$VIDEO_MIB" "$UPLOADS"
stop

gcc -std=gnu23 -O2 -D_GNU_SOURCE -shared -fPIC -o "$CASE_DIR/disk.so" "$ROOT/tests/e2e/simulated_disk.c"
export SIMULATED_DISKS=$CASE_DIR/disks
mkdir "$SIMULATED_DISKS"
[ -n "${PERCENT_MIN:-}" ] || default_timeouts
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$CASE_DIR/disk.so start
[ -z "${SCRUB:-}" ] || vs scrub --mount "$MNT" >/dev/null
python3 "$ROOT/bench/seeks.py" read "$MNT" "$STREAMS" "$VIDEO_MIB" "${PLAY_MBIT:-0}" | tee "$WORK/result"
stop
at_least "percent of the sequential rate" "$(awk '$1 == "of_sequential" { print $2 }' "$WORK/result")" "${PERCENT_MIN:-0}" >/dev/null
