#!/usr/bin/env bash
# After open(2), a mount that has never seen a video reads its head and its index without the metadata, in one round
# trip to the nodes.
. "$(dirname "$0")/../cluster_lib.sh"

is_described() { [ "$(vs_info "$1" .probe_ranges)" -gt 0 ]; }

# Prints the first 32 KiB and the last 4 KiB of standard input, without opening it again.
head_and_index() {
    python3 -c 'import os, sys
sys.stdout.buffer.write(os.pread(0, 32768, 0) + os.pread(0, 4096, int(sys.argv[1]) - 4096))' "$size"
}

video=$(make_video mp4last)
size=$(stat -c %s "$video")
head_and_index <"$video" >"$WORK/expected"
cl_up --metas 1
cp "$video" "$MNT/video.mp4"
await "$PATIENCE_S" is_described "$MNT/video.mp4"
cl_remount -o read-policy=naive # without hedged reads
# The first response of the change feed may drop what an open has loaded.
await "$PATIENCE_S" cl_kernel_caches "$(vs_pid)" "$MNT/video.mp4"

trips=$(vs_status .reads.round_trips)
exec 3<"$MNT/video.mp4"
cl_signal_metas STOP 1
head_and_index <&3 >"$WORK/got"
cl_signal_metas CONT 1
exec 3<&-
same "$WORK/expected" "$WORK/got"
at_most "round trips to the nodes" $(($(vs_status .reads.round_trips) - trips)) 1
cl_down
