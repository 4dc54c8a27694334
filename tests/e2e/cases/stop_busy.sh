#!/bin/bash
# SIGTERM ends a mount within 5 s, whatever runs on it, STOP_ROUNDS times (default 3; 50 is the long form): an embedded
# mount, and two mounts of one cluster with writers, renames, listers and readers in one folder of theirs. What was
# acknowledged is there afterwards, also what was copied into the inbox. A mount that is killed ends, too.
. "$(dirname "$0")/../cluster_lib.sh"

ROUNDS=${STOP_ROUNDS:-3}
STOP_MS=$((5000 * ${LIMIT_FACTOR:-1}))
OTHER=$CASE_DIR/other
STATE=$WORK/acknowledged

# A mount that hangs would take the end of this case along. Only cleaning up: one that ends meanwhile may refuse.
free_all() {
    local target
    for target in $(our_mounts); do umount -f "$target" || true; done
}

SIGNAL=TERM

# stop_under_load PID MOUNT...: the first MOUNT is served by PID; the others go on, and are stopped after it.
stop_under_load() {
    local pids=$1 pid load began
    shift
    rm -rf "$STATE"
    mkdir "$STATE"
    coproc LOAD { "$ROOT/tests/e2e/stop_load.py" work "$STATE" "${@/%//Busy}"; }
    load=$LOAD_PID
    read -r -t "$PATIENCE_S" <&"${LOAD[0]}" || fail "the load did not start"
    for pid in $pids; do
        began=$(date +%s%3N)
        kill "-$SIGNAL" "$pid"
        gone_within "$PATIENCE_S" "$pid" || { free_all; fail "process $pid hangs after SIG$SIGNAL"; }
        echo "ended after $(($(date +%s%3N) - began)) ms"
        timely at_most "ms from SIG$SIGNAL to the end" $(($(date +%s%3N) - began)) "$STOP_MS"
    done
    wait "$load" || fail "a worker ended for another reason than the mount's end"
}

# A mount that needs more than 4 s to stop exits as in a crash, and a later one publishes its inbox.
check_acknowledged() {
    local check=("$ROOT/tests/e2e/stop_load.py" check "$STATE" "$MNT/Busy")
    [ "$SIGNAL" = KILL ] || timely "${check[@]}"
    "${check[@]}" || await 100 "${check[@]}"
}

vs_mount
mkdir "$MNT/Busy"
for round in $(seq "$ROUNDS"); do
    echo "embedded, round $round"
    stop_under_load "$(vs_pid)" "$MNT"
    vs_mount
    check_acknowledged
done
vs_umount
rm -rf "$DATA"

cl_up --nodes 5 --metas 3
mkdir "$MNT/Busy"
for round in $(seq "$ROUNDS") killed; do
    echo "cluster, round $round"
    [ "$round" != killed ] || SIGNAL=KILL
    cl_mount "$OTHER"
    pids=$(cl_mount_pid "$MNT")
    pids+=" $(cl_mount_pid "$OTHER")"
    stop_under_load "$pids" "$MNT" "$OTHER"
    # What a killed mount had in its inbox is published by another one when the lease has expired.
    if [ "$round" = killed ]; then cl_mount "$MNT" -o lease=3; else cl_up; fi
    check_acknowledged
done
vs_umount
cl_down
