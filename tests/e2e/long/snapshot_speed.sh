#!/usr/bin/env bash
# With RECORD_COUNT records in the log of the trash, a folder of a snapshot opens within a second, and so do `trash ls` and
# `undo` of a folder. The memory of the mount grows by the caches of the metadata, and by what the arenas of malloc keep.
# limit: 3600
# alone: it has bounds on elapsed time
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

count=${RECORD_COUNT:-1000000}
vs_mount
fill_library "$MNT"
since=$(now)
vs_umount
"$BUILD/bench/scale_library" --log "$DATA" "$count"
set_clock $((6 * 24 + 1))
mount_with_clock
rm -r "$MNT/show"
snapshots=$MNT/.vstack/snapshots
old=$snapshots/$(snapshot_name 26)

slow=
cpu_ms() { awk -v ticks="$(getconf CLK_TCK)" '{ print ($14 + $15) * 1000 / ticks }' "/proc/$worker/stat"; }
timed() { # NAME COMMAND...
    local began_us began_cpu_ms
    began_cpu_ms=$(cpu_ms) began_us=${EPOCHREALTIME/./}
    "${@:2}" >"$WORK/said"
    took_ms=$(((${EPOCHREALTIME/./} - began_us) / 1000))
    echo "$1 $took_ms ms, $(($(cpu_ms) - began_cpu_ms)) ms of CPU time in the mount"
}
within_a_second() {
    timed "$@"
    [ "$took_ms" -le 1000 ] || slow+=" $1"
}
memory_mib() { awk -v key="$1:" '$1 == key { print int($2 / 1024) }' "/proc/$worker/status"; }

is_idle() {
    local began_ms
    began_ms=$(cpu_ms)
    sleep 2
    [ $(($(cpu_ms) - began_ms)) -le 20 ]
}

# The first mount indexes the log, compacts the new metadata, and copies it to the nodes.
worker=$(vs_worker_pid)
await 600 is_idle
vs_umount
mount_with_clock
worker=$(vs_worker_pid)
await 600 is_idle
before_mib=$(memory_mib VmRSS)
echo 5 >"/proc/$worker/clear_refs" # resets the peak
within_a_second first_listing_of_snapshots ls "$snapshots"
within_a_second listing_of_snapshots ls "$snapshots"
within_a_second deleted_folder ls -l "$old/show"
within_a_second camera_folder ls "$old/camera3"
at_least "clips of a day" "$(wc -l <"$WORK/said")" $((count / 80))
at_most "clips of a day" "$(wc -l <"$WORK/said")" $((count / 80 + 2))
timed camera_folder_with_attributes ls -l "$old/camera3"
within_a_second trash_ls_folder "$VSTACKFS" trash ls "$MNT/show"
finds show/big <"$WORK/said"
within_a_second undo_folder "$VSTACKFS" undo --since "$since" "$MNT/show"
exists "$MNT/show/big"
grown_mib=$(($(memory_mib VmHWM) - before_mib))
echo "peak_memory_growth $grown_mib MiB"
at_most "MiB of memory" "$grown_mib" $((130 + count / 20000))
timed trash_ls_camera "$VSTACKFS" trash ls "$MNT/camera3"
echo "trash_ls_camera_entries $(wc -l <"$WORK/said") lines"
echo "peak_memory_growth_with_camera $(($(memory_mib VmHWM) - before_mib)) MiB"
equal "what took more than a second" "$slow" ""
