#!/usr/bin/env bash
# While the disk of the metadata or of the nodes is frozen, or a bucket does not respond, waiting programs end on a
# terminating signal and on no other, stored videos are readable, and nothing is lost or reordered afterwards.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
default_timeouts # VSTACK_MIN_TIMEOUT also delays the reply to a terminated program.

META=$CASE_DIR/meta NODES=$CASE_DIR/nodes
DATA=$META/data
thaw() {
    fsfreeze -u "$META" 2>/dev/null || :
    fsfreeze -u "$NODES" 2>/dev/null || :
    [ -z "$S3_PID" ] || kill -CONT "$S3_PID"
}
at_exit() {
    thaw
    ! is_mounted || vs umount --force "$MNT"
    umount -l "$META" "$NODES"
}

is_blocked() { # PID: it sleeps, and has not run for a moment
    local before
    ! process_gone "$1" || return 0
    before=$(grep -E 'ctxt_switches|State:.[SD]' "/proc/$1/status")
    moment 20
    [[ $before == State* ]] && [ "$before" = "$(grep -E 'ctxt_switches|State' "/proc/$1/status")" ]
}
# start COMMAND...: run it until it waits for the mount; sets $pid. Background jobs would ignore SIGINT.
start() {
    env --default-signal=INT "$@" 2>>"$CASE_DIR/said" &
    pid=$!
    await "$PATIENCE_S" is_blocked $pid
}
fails_soon() { # PID...
    local pid
    for pid; do
        await 10 process_gone "$pid"
        ! wait "$pid" || fail "process $pid reports success while the disk hangs"
    done
}
is_readable() { # NAME
    timeout -s KILL "$PATIENCE_S" cp "$MNT/$1" "$WORK/read" || fail "$1 cannot be read"
    same "$WORK/video" "$WORK/read"
    timeout -s KILL "$PATIENCE_S" ls -l "$MNT/" >/dev/null
    timeout -s KILL "$PATIENCE_S" stat -f "$MNT" >/dev/null
    equal "chunks of $1" "$(vattr "$MNT/$1" chunks)" 3
}

# A signal that arrives before the request that hangs is handled at once, so it is repeated.
ends_by() { # SIGNAL PID
    ! kill "-$1" "$2" || process_gone "$2"
}
# Interrupt cp with SIGINT and SIGKILL; dd, which handles SIGUSR1 and SIGINT.
interrupt_writers() {
    local handled int killed twice
    start dd if=/dev/zero of="$MNT/nodes.handled" bs=1M # It fills the write buffer.
    handled=$pid
    start cp "$WORK/video" "$MNT/nodes.INT"
    int=$pid
    start cp "$WORK/video" "$MNT/nodes.KILL"
    killed=$pid
    start dd if="$WORK/video" of="$MNT/nodes.twice" bs=1M
    twice=$pid
    kill -USR1 $twice # The kernel sends only one interrupt per request.
    kill -KILL $killed $twice || :
    await 10 ends_by INT $int
    await 15 ends_by INT $handled
    fails_soon $int $killed $twice $handled
}

# A writer that gets a SIGALRM every 10 ms. It calls libc directly, because Python would hide EINTR.
cat >"$CASE_DIR/ticking.py" <<'EOF'
import ctypes, os, signal, sys
libc = ctypes.CDLL(None)
data = open(sys.argv[1], "rb").read()
fd = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
ok = libc.write(fd, data, len(data)) == len(data) and libc.close(fd) == 0
signal.setitimer(signal.ITIMER_REAL, 0)
sys.exit(0 if ok else 1)
EOF

small_disk "$META" 200M
small_disk "$NODES" 1G
disks=()
for n in 1 2 3 4 5; do
    mkdir "$NODES/$n"
    disks+=(--disk "$NODES/$n")
done
make_bytes "$WORK/video" $((2 * CHUNK + 1))
make_bytes "$WORK/small" 100000
vs_mount "${disks[@]}"
cp "$WORK/video" "$MNT/one"
cp "$WORK/video" "$MNT/two"
mkdir "$MNT"/dir{1..20} "$MNT/old"
echo old >"$MNT/old/file"
vs_remount -o write-buffer=32M # with empty caches
echo first >"$MNT/first" # It reserves inode numbers, so that no create holds the root's lock while it waits.

# ---- the nodes' disk; more writers wait than there are threads and background requests ----
fsfreeze -f "$NODES"
start python3 "$CASE_DIR/ticking.py" "$WORK/video" "$MNT/ticking"
ticking=$pid
interrupt_writers
pids=()
for n in {1..70}; do
    cp "$WORK/small" "$MNT/dir1/$n" &
    pids+=($!)
done
await "$PATIENCE_S" is_blocked $!
is_readable one
timeout -s KILL "$PATIENCE_S" cat "$MNT/.vstack/status" | jq -e .state >/dev/null
kill -KILL "${pids[@]}"
fails_soon "${pids[@]}" 2>>"$CASE_DIR/said"
is_readable one
thaw
wait $ticking || fail "a harmless signal has failed a write"
same "$WORK/video" "$MNT/ticking"
cp "$WORK/small" "$MNT/nodes.KILL"
same "$WORK/small" "$MNT/nodes.KILL"

# ---- the metadata's disk, which also has the log ----
fsfreeze -f "$META"
start cp "$WORK/video" "$MNT/meta"
await 10 ends_by INT $pid
fails_soon $pid
start rm "$MNT/old/file"
pids=("$pid")
for n in {1..20}; do
    mkdir "$MNT/dir$n/new" &
    pids+=($!)
done
await "$PATIENCE_S" is_blocked $!
is_readable two
kill -KILL "${pids[@]}"
fails_soon "${pids[@]}" 2>>"$CASE_DIR/said"
start cp "$WORK/small" "$MNT/old/file" # The abandoned rm must not delete this.
thaw
wait $pid || fail "the copy after the abandoned rm has failed"
vs_remount
same "$WORK/small" "$MNT/old/file"
same "$WORK/small" "$MNT/nodes.KILL"
vs_umount

# ---- a bucket ----
DATA=$CASE_DIR/data
s3_start
s3_mount
kill -STOP "$S3_PID"
start cp "$WORK/video" "$MNT/bucket"
await 10 ends_by INT $pid
fails_soon $pid
thaw
cp "$WORK/video" "$MNT/bucket"
same "$WORK/video" "$MNT/bucket"
vs_umount
