#!/usr/bin/env bash
# What systemd hears of each program: that it is ready, that it still does its work, that it stops. A store or a
# mount that hangs in a process that lives is not told as alive. Lines for the journal have a level.
. "$(dirname "$0")/../node_lib.sh"

VSTACK_META=${VSTACK_META:-$BUILD/vstack-meta}
told=$CASE_DIR/told
"$ROOT/tests/e2e/notify_socket.py" "$WORK/notify" >"$told" &
listener=$!
at_exit() {
    daemon_end
    kill "$listener"
}
await "$PATIENCE_S" test -S "$WORK/notify"
export NOTIFY_SOCKET=$WORK/notify WATCHDOG_USEC=400000

# hears LINE: from now on.
hears() {
    : >"$told"
    await "$PATIENCE_S" grep -qx "$1" "$told"
}
# Nothing for longer than systemd would wait.
hears_nothing() {
    : >"$told"
    moment 60
    [ ! -s "$told" ]
}
journal_is() {
    JOURNAL_STREAM=$(stat -c %d:%i "$1")
    export JOURNAL_STREAM
}

: >"$CASE_DIR/daemon.err"
journal_is "$CASE_DIR/daemon.err"
node_start --allow-faults
await "$PATIENCE_S" grep -qx READY=1 "$told"
hears WATCHDOG=1
curl -sSf -m "$PATIENCE_S" -o "$CASE_DIR/faults" -X PUT -d '{"hang":{}}' "$DAEMON_URL/faults"
await "$PATIENCE_S" hears_nothing
curl -sSf -m "$PATIENCE_S" "$DAEMON_URL/ping" >"$CASE_DIR/pong" # its process lives
curl -sSf -m "$PATIENCE_S" -o "$CASE_DIR/faults" -X PUT -d '{"profile":"normal"}' "$DAEMON_URL/faults"
hears WATCHDOG=1
daemon_stop
await "$PATIENCE_S" grep -qx STOPPING=1 "$told"
grep -q '^<4>.*--allow-faults' "$CASE_DIR/daemon.err" || fail "the journal gets no levels: $(cat "$CASE_DIR/daemon.err")"
unset JOURNAL_STREAM

: >"$told"
daemon_start "vstack-meta 1" "$VSTACK_META" --trust-local-users --id 1 --listen 127.0.0.1:0 --data "$CASE_DIR/meta"
await "$PATIENCE_S" grep -qx READY=1 "$told"
hears WATCHDOG=1
daemon_stop
await "$PATIENCE_S" grep -qx STOPPING=1 "$told"

# The worker of a mount hangs, while its supervisor lives.
: >"$told"
vs_mount_foreground
await "$PATIENCE_S" grep -qx READY=1 "$told"
hears WATCHDOG=1
worker=$(vs_worker_pid)
send_signal STOP "$worker"
await "$PATIENCE_S" hears_nothing
kill -CONT "$worker"
hears WATCHDOG=1
pid=$(vs_pid)
kill -TERM "$pid"
await "$PATIENCE_S" process_gone "$pid"
await "$PATIENCE_S" grep -qx WATCHDOG_USEC=0 "$told"
refute is_mounted
