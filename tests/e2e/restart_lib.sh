# shellcheck shell=bash
# For cases that replace the worker of a mount. Source it after lib.sh or cluster_lib.sh.
#
#   install_program              run a private copy of vstackfs from here on; called again, it is an upgrade
#   with_faults COMMAND...       a mount that this starts has the faults of worker_faults.c
#   kill_worker                  kill -9, and wait until the next worker serves
#   restart_checks CHECK...      functions of restart.py, on $MNT

BUILT_VSTACKFS=$VSTACKFS

install_program() {
    mkdir -p "$CASE_DIR/bin"
    cp "${1:-$BUILT_VSTACKFS}" "$CASE_DIR/bin/new"
    chmod 755 "$CASE_DIR/bin/new"
    mv "$CASE_DIR/bin/new" "$CASE_DIR/bin/vstackfs"
    VSTACKFS=$CASE_DIR/bin/vstackfs
}

with_faults() {
    [ -e "$CASE_DIR/faults.so" ] ||
        gcc -std=gnu23 -D_GNU_SOURCE -shared -fPIC -o "$CASE_DIR/faults.so" "$ROOT/tests/e2e/worker_faults.c"
    ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 FAIL_START=$CASE_DIR/fail_start LD_PRELOAD=$CASE_DIR/faults.so "$@"
}

worker_pid() {
    jq -e .worker_pid "$MNT/.vstack/status"
}

kill_worker() {
    local pid
    pid=$(worker_pid)
    kill -KILL "$pid"
    await "$PATIENCE_S" process_gone "$pid"
    [ "$(worker_pid)" != "$pid" ] || fail "worker $pid still serves"
}

restart_checks() {
    python3 "$ROOT/tests/e2e/restart.py" "$VSTACKFS" "$MNT" "$@"
}

# The kernel can resend requests since Linux 6.9.
can_resend() {
    printf '6.9\n%s\n' "$(uname -r)" | sort -C -V
}

need_resend() {
    can_resend || skip "needs Linux 6.9 or later"
}
