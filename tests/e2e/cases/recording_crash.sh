#!/usr/bin/env bash
# Files that are being written are committed periodically, and at a stop of the mount. After kill -9 they have their
# names and bytes; in the inbox they are interrupted, and can be resumed. A finished recording has the chunks of a copy.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/recording_lib.sh"

bytes=$WORK/bytes size=$((CHUNK + 200000))
make_bytes "$bytes" $((2 * CHUNK))
vs_mount -o commit=1
head -c 100000 "$bytes" >"$MNT/appended.ts"
echo old >"$MNT/overwritten.ts"
echo old >"$MNT/truncated.ts"
record "$MNT/truncated.ts" "$bytes" 0
record "$MNT/empty.ts" "$bytes" 0
record "$MNT/small.log" "$bytes" 300
record "$MNT/appended.ts" "$bytes" $size append
record "$MNT/overwritten.ts" "$bytes" $size
record "$MNT/inbox/camera.ts" "$bytes" $size
record "$MNT/patched.avi" "$bytes" $size patch
committed "$MNT/small.log" 300
for name in appended.ts overwritten.ts inbox/camera.ts patched.avi; do committed "$MNT/$name" $size; done
equal "state while it is written" "$(vs_info "$MNT/inbox/camera.ts" .state)" uploading
vs_kill9
end_recorders

vs_mount -o commit=3600
equal "a file that was only truncated" "$(cat "$MNT/truncated.ts")" old
holds_start "$MNT/empty.ts" "$bytes" 0
holds_start "$MNT/small.log" "$bytes" 300
for name in appended.ts overwritten.ts inbox/camera.ts patched.avi; do holds_start "$MNT/$name" "$bytes" $size; done
is_interrupted "$MNT" camera.ts
tail -c +$((size + 1)) "$bytes" >>"$MNT/inbox/camera.ts"
published "$MNT/camera.ts"
same "$bytes" "$MNT/camera.ts"

# A stop commits at once, but spares a version whose overwrite has just begun.
record "$MNT/inbox/stopped.ts" "$bytes" $size
record "$MNT/truncated.ts" "$bytes" $size
pid=$(vs_pid)
kill "$pid"
await "$PATIENCE_S" process_gone "$pid"
end_recorders
vs_mount -o commit=1
# On a slow machine the stop may reach its time limit first, and exit as in a crash.
if [ -n "${VS_TIMING:-}" ] || grep -q 'stopped.ts: still being written' "$DATA/vstackfs.log"; then
    holds_start "$MNT/inbox/stopped.ts" "$bytes" $size
    is_interrupted "$MNT" stopped.ts
fi
equal "a file whose overwrite was stopped" "$(cat "$MNT/truncated.ts")" old

sample=$(make_video ts)
mkfifo "$WORK/stream"
dd if="$WORK/stream" of="$MNT/inbox/live.ts" bs=1M status=none &
dd_pid=$!
for part in 0 1; do
    dd if="$sample" bs=7M skip=$part count=1 status=none
    committed "$MNT/inbox/live.ts" $(((part + 1) * 7 * MIB))
    [ $part -eq 0 ] || dd if="$sample" bs=7M skip=2 status=none
done >"$WORK/stream"
wait $dd_pid
published "$MNT/live.ts"
same "$sample" "$MNT/live.ts"
equal "SHA-256" "$(vs_info "$MNT/live.ts" .sha256)" "$(sha256_of "$sample")"
equal "interior cuts" "$(vs_info "$MNT/live.ts" '.chunks - .cuts.interior')" 1
timely equal "cuts by size" "$(vs_info "$MNT/live.ts" .cuts.by_size)" 0
vs fsck --mount "$MNT"
