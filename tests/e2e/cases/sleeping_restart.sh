#!/usr/bin/env bash
# A restart and a stop wake all disks together, and a stop by SIGTERM waits for them, also for a request in progress.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
at_exit() { release_disks; }
NODES=(n1 n2 n3 n4 n5)

stop_during_request() {
    # getfattr would send a second request, which a stopping mount refuses.
    python3 -c 'import os, sys; print(os.getxattr(sys.argv[1], "user.vstack.safe").decode())' "$MNT/video" \
        >"$CASE_DIR/verdict" &
    await "$PATIENCE_S" disks_have_a_request 3
    kill -TERM "$pid"
    wait $!
}

library_on_disks ext4
vs_mount "${DISK_OPTIONS[@]}"
fall_asleep 0
expect_joint_spin_up vs restart "$MNT"
rm "$DISKS"/*.hung
wait $!
same "$WORK/video" "$MNT/video"

cp "$WORK/video" "$MNT/second"
await "$PATIENCE_S" log_is_written
vs_remount "${DISK_OPTIONS[@]}" # empties the read cache
pid=$(vs_pid)
fall_asleep 0
expect_joint_spin_up stop_during_request
sleep 6 # longer than the limits of a stop with disks that are awake
rm "$DISKS"/*.hung
wait $!
equal "response to the request" "$(cut -d: -f1 "$CASE_DIR/verdict")" unknown # The video is random bytes.
await "$PATIENCE_S" process_gone "$pid"
tail -n 3 "$DATA"/*.log | finds ': stopped' || fail "no clean stop: $(tail -n 3 "$DATA"/*.log)"
