#!/usr/bin/env bash
# The locks of a dead or frozen mount end with its lease, and its writes then fail.
. "$(dirname "$0")/../cluster_lib.sh"
OTHER=$CASE_DIR/other

# Only OTHER has a short lease time, by which it judges MNT. MNT renews in time unless it is frozen; if a slow machine lets its
# lease lapse earlier, nobody wants its locks then.
cl_daemons --metas 1
cl_mount "$MNT" -o lease=6
cl_mount "$OTHER" -o lease=3
for name in lock unwanted count; do echo 0 >"$MNT/$name"; done
await "$PATIENCE_S" test -s "$OTHER/count"
worker() {
    vs_worker_pid "$(cl_mount_pid "$MNT")"
}

echo "== frozen"
exec 7<"$MNT/lock" 8<"$MNT/unwanted"
flock 7
flock 8
frozen=$(worker)
kill -STOP "$frozen"
# A child that exits closes the descriptors that it has inherited from the frozen mount, so this one thaws it first.
python3 - "$OTHER" "$frozen" <<'PY'
import fcntl, os, signal, sys
mount, frozen = sys.argv[1:]
try:
    with open(f"{mount}/lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with open(f"{mount}/count", "w") as count:
            count.write("other\n")
finally:
    os.kill(int(frozen), signal.SIGCONT)
PY
refute dd of="$MNT/count" conv=fsync status=none <<<stale
tail -n 1 "$CASE_DIR/said" | finds 'No locks available'
finds 'has lost a file lock to another mount' <"$MNT.data/vstackfs.log"
refute mv "$MNT/unwanted" "$MNT/count"
equal "the counter" "$(flock "$OTHER/lock" cat "$OTHER/count")" other
await "$PATIENCE_S" grep -q 'lock: another mount got the lock of process' "$MNT.data/vstackfs.log"
release_lock() {
    remedy_of lock_lost 'ps -fp [0-9]+$'
    exec 7<&-
}
cured_by lock_lost release_lock
mkdir "$MNT/again"
flock "$MNT/lock" sh -c "echo mine >>'$MNT/count'"
equal "the counter" "$(flock "$OTHER/lock" cat "$OTHER/count" | xargs)" "other mine"
refute grep -q 'unwanted: another mount' "$MNT.data/vstackfs.log"

kill_mount() {
    local supervisor
    supervisor=$(cl_mount_pid "$MNT")
    kill -KILL "$supervisor" "$(worker)"
    gone_within "$PATIENCE_S" "$supervisor"
    exec 8<&-
}

echo "== killed"
kill_mount
flock "$OTHER/unwanted" true

echo "== killed, and mounted again within its lease"
vs umount "$OTHER"
cl_mount "$MNT"
exec 8<"$MNT/lock"
flock 8
kill_mount
cl_mount "$MNT"
flock -n "$MNT/lock" true

echo "== unmounted"
cl_mount "$OTHER"
exec 8<"$MNT/lock"
flock 8
supervisor=$(cl_mount_pid "$MNT")
kill -TERM "$supervisor"
gone_within "$PATIENCE_S" "$supervisor"
exec 8<&-
flock -n "$OTHER/lock" true
