#!/usr/bin/env bash
# flock and fcntl locks exclude across the mounts of a cluster, and each holder sees the writes of the last one.
. "$(dirname "$0")/../cluster_lib.sh"
OTHER=$CASE_DIR/other

cl_daemons --metas 3
cl_mount "$MNT"
cl_mount "$OTHER"
python3 "$ROOT/tests/e2e/locks.py" "$MNT" "$OTHER" "$WORK"

echo "== scripts that replace a file under flock(1)"
add() { # MOUNT
    for _ in {1..10}; do
        # shellcheck disable=SC2016  # for that shell
        flock "$1/lock" sh -c 'n=$(cat "$1/count") && echo $((n + 1)) >"$1/new" && mv "$1/new" "$1/count"' - "$1"
    done
}
echo 0 >"$MNT/count"
touch "$MNT/lock"
await "$PATIENCE_S" test -e "$OTHER/lock"
add "$MNT" &
first=$!
add "$OTHER"
wait $first
equal "the counter" "$(flock "$MNT/lock" cat "$MNT/count")" 20

echo "== a lock outlives the worker of its mount, and every replica"
exec 7<"$MNT/lock"
flock 7
vs restart "$MNT" 7<&-
refute flock -n "$OTHER/lock" true
cl_kill9_metas 1 2 3
cl_daemons 7<&-
await "$PATIENCE_S" flock -n "$OTHER/count" true
refute flock -n "$OTHER/lock" true

echo "== a waiting program postpones a restart, and gets the lock at the holder's close"
(exec 7<&- && flock "$MNT/lock" true) &
waiter=$!
restart_is_postponed() {
    ! vs restart "$MNT" 7<&- && grep -q 'waiting for a file lock' "$CASE_DIR/vstackfs.err"
}
await "$PATIENCE_S" restart_is_postponed
exec 7<&-
wait $waiter
