#!/usr/bin/env bash
# A mount scrubs only inside its window, unless it is asked to, and status reports a window that is too short.
# The windows are hours away from the present, or around it, so the time of day does not matter.
. "$(dirname "$0")/../cluster_lib.sh"

export TZ=LOCAL-9:30
window() { echo "$(date -d "$1 hours" +%H:%M)-$(date -d "$2 hours" +%H:%M)"; }
verified_after() { vs_status "[.nodes[].verified_s > $1] | all"; }
last_verified() { vs_status '[.nodes[].verified_s] | max'; }
clock_is_after() { [ "$(date +%s)" -gt "$1" ]; }
positions() { cat "$DATA"/nodes/n*/scrub | sha256sum; }

vs_refused 'scrub-window must be' --scrub-window 1-6 --data "$DATA" "$MNT"
vs_refused 'scrub-period must be' -o scrub-period=0d --data "$DATA" "$MNT"

closed=$(window +3 +6)
vs_mount --scrub-window "$closed"
make_bytes "$MNT/video.bin" $((3 * MIB))
vs_remount --scrub-window "$closed" # so that the first pass need not wait for its timer
await "$PATIENCE_S" verified_after 0
last=$(last_verified)
vs_umount

echo "-- outside the window, a pass that is due waits"
before=$(positions)
await "$PATIENCE_S" clock_is_after $((last + 1))
vs_mount --scrub-window "$closed" --scrub-period 1s
await "$PATIENCE_S" clock_is_after $(($(date +%s) + 1))
equal "the positions of the scrubs" "$(positions)" "$before"

echo "-- a request does not wait"
vs scrub --mount "$MNT" | finds 'n5: scrub started'
await "$PATIENCE_S" verified_after "$last"
last=$(last_verified)
await "$PATIENCE_S" clock_is_after "$last"

echo "-- inside the window"
vs_remount -o "scrub-window=$(window -1 +3),scrub-period=1s"
await "$PATIENCE_S" verified_after "$last"
equal "nodes whose window is too short" "$(vs_status '[.nodes[] | select(.scrub_needs_s)] | length')" 0

echo "-- a window that is too short"
vs_remount --scrub-window "$closed" --scrub-period 2d --scrub-rate 10
equal "nodes whose window is too short" "$(vs_status '[.nodes[] | select(.scrub_needs_s)] | length')" 5
{ vs status --mount "$MNT" || :; } | finds 'scrub window too short: a pass takes .* days, the period is 2.0'
vs_umount

echo "-- the nodes of a cluster"
DATA=$CASE_DIR/cluster
cl_up --nodes 3 --metas 1 --scrub-window "$closed" --scrub-period 30d
tr '\0' ' ' <"/proc/$(node_pid n2)/cmdline" | finds "scrub-window $closed --scrub-period 30d"
cl_down
