# shellcheck shell=bash
# A mount ends while its worker waits in the kernel for a lock that an unanswered request holds. The dead worker then
# keeps /dev/fuse open, and calls hang until the connection is aborted. Source this after restart_lib.sh.
#
# Each check makes a new library, whose mount replaces the dead one of the previous check.

guard_of() { # SUPERVISOR
    pgrep -P "$1" -f -- --guard
}

mount_for_blocking() {
    rm -rf "$DATA"
    NO_RESEND=1 with_faults vs_mount -o alias=3600
}

dead_mount_stays() {
    is_mounted || fail "the dead mount was removed"
    refute stat -f "$MNT"
}

# The guard is killed first, as a service manager may do.
supervisor_aborts_connection() {
    local supervisor worker
    mount_for_blocking
    supervisor=$(vs_pid) worker=$(vs_worker_pid)
    kill -KILL "$(guard_of "$supervisor")"
    restart_checks "blocked_call_fails_after_kill=$worker"
    await "$PATIENCE_S" process_gone "$supervisor"
    await "$PATIENCE_S" process_gone "$worker"
    dead_mount_stays
}

guard_aborts_connection() {
    local supervisor worker guard
    mount_for_blocking
    supervisor=$(vs_pid) worker=$(vs_worker_pid)
    guard=$(guard_of "$supervisor")
    restart_checks "blocked_call_fails_after_kill=$supervisor"
    await "$PATIENCE_S" process_gone "$worker"
    await "$PATIENCE_S" process_gone "$guard"
    dead_mount_stays
}

# No process of the mount is left to abort it. With the slash, realpath(3) would send a request.
next_mount_aborts_connection() {
    local supervisor worker caller
    mount_for_blocking
    supervisor=$(vs_pid) worker=$(vs_worker_pid)
    kill -KILL "$(guard_of "$supervisor")"
    restart_checks "blocked_call_fails_after_kill=$supervisor" &
    caller=$!
    await "$PATIENCE_S" process_gone "$supervisor"
    timeout "$PATIENCE_S" "$VSTACKFS" --data "$DATA" "$MNT/" >>"$CASE_DIR/vstackfs.out"
    wait "$caller"
    equal "a file of the dead mount" "$(cat "$MNT"/ended-?)" video
    await "$PATIENCE_S" process_gone "$worker"
    vs umount "$MNT"
}
