#!/usr/bin/env bash
# An upgrade switches the program, and a broken one leaves the mount running. A request that crashes every worker, a
# worker that cannot start and a kernel that cannot resend end in errors. Signals and the watchdog work after a restart.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restart_lib.sh"
need_resend
EXPECTS_CRASHES=1
ulimit -c 0

listener=''
at_exit() {
    [ -z "$listener" ] || kill "$listener"
}
runs_installed_program() {
    [ "/proc/$1/exe" -ef "$VSTACKFS" ]
}
# is_dead SUPERVISOR: callers get an error, and no empty directory.
is_dead() {
    await "$PATIENCE_S" process_gone "$1"
    is_mounted || fail "the dead mount was removed"
    expect_errno ENOTCONN open "$MNT/video" r
}

echo "-- upgrades of an encrypted library, mounted by relative paths from a directory that is removed"
install_program
mkdir "$WORK/gone"
(cd "$WORK/gone" && echo 'correct horse battery' | with_faults "$VSTACKFS" --encrypt --key-file - --web 127.0.0.1:0 \
    --data ../../data "$MNT/." >"$WORK/greeting")
rmdir "$WORK/gone"
page=$(grep -o 'http://[^ ]*' "$WORK/greeting")
supervisor=$(<"$DATA/lock")
make_bytes "$WORK/video" 300000
cp "$WORK/video" "$MNT/video"
exec {video}<"$MNT/video"
install_program
kill_worker
refute runs_installed_program "$(worker_pid)"
vs restart "$MNT" | finds 'is restarted'
runs_installed_program "$(worker_pid)"
runs_installed_program "$(pgrep -P "$supervisor" -f -- --page)"
curl -sSf -m "$PATIENCE_S" -o "$WORK/page" "$page"

worker=$(worker_pid)
install_program /bin/false
VSTACKFS=$BUILT_VSTACKFS vs_refused 'exited with status 1; the mount continues' restart "$MNT"
equal "the worker after a program that does not run" "$(worker_pid)" "$worker"
stat -L -c %i "/proc/$worker/exe" >"$CASE_DIR/fail_start"
install_program
vs_refused 'could not start: .*; the mount continues with the previous program' restart "$MNT"
refute runs_installed_program "$(worker_pid)"
rm "$CASE_DIR/fail_start"
cmp "$WORK/video" - <&$video
exec {video}<&-
restart_checks deleted_writer_postpones_restart command_postpones_restart fatal_request_gets_an_error

echo "-- a worker that cannot start"
echo 0 >"$CASE_DIR/fail_start"
kill -KILL "$(worker_pid)"
refute stat -f "$MNT"
is_dead "$supervisor"
vs_refused 'has no supervisor' restart "$MNT"
rm -r "$CASE_DIR/fail_start" "$DATA"

echo "-- a killed supervisor"
with_faults vs_mount -o alias=3600
supervisor=$(vs_pid)
restart_checks blocked_worker_is_replaced
kill -KILL "$supervisor"
is_dead "$supervisor"

echo "-- a kernel that cannot resend"
NO_RESEND=1 with_faults vs_mount
supervisor=$(vs_pid)
restart_checks restart_keeps_writers
kill -KILL "$(worker_pid)"
is_dead "$supervisor"
grep -q 'needs Linux 6.9' "$DATA/vstackfs.log"

echo "-- the watchdog, SIGHUP and SIGTERM in the foreground"
"$ROOT/tests/e2e/notify_socket.py" "$WORK/notify" >"$CASE_DIR/told" &
listener=$!
await "$PATIENCE_S" test -S "$WORK/notify"
NOTIFY_SOCKET=$WORK/notify WATCHDOG_USEC=4000000 default_timeouts "$VSTACKFS" -f --data "$DATA" "$MNT" 2>>"$CASE_DIR/log" &
await "$PATIENCE_S" grep -qx READY=1 "$CASE_DIR/told"
job=$!
supervisor=$(vs_pid)
send_signal STOP "$(vs_worker_pid)"
await "$PATIENCE_S" grep -q 'the worker did not respond -> restarting it' "$CASE_DIR/log"
stat -f "$MNT" >"$WORK/out"
mv "$CASE_DIR/log" "$CASE_DIR/log.1"
kill -HUP "$supervisor"
await "$PATIENCE_S" test -e "$CASE_DIR/log"
kill -TERM "$supervisor"
wait "$job" || timely fail "exit code $? after SIGTERM"
refute is_mounted
equal "messages of readiness" "$(grep -c READY=1 "$CASE_DIR/told")" 1
