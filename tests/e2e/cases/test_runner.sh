#!/usr/bin/env bash
# tests/run.sh reports a timeout only for a test that has reached its time limit, whatever the exit status is.
# It runs JOBS cases at a time, and none beside a case that must be alone. A crash that a case has not noticed fails it.
. "$(dirname "$0")/../lib.sh"

# ends_with REMARK SCRIPT: the runner fails SCRIPT with that remark, as a case and as a test program.
ends_with() {
    mkdir -p "$WORK/tests/unit"
    printf '#!/bin/bash\n%s\n' "$2" | tee "$WORK/case.sh" >"$WORK/tests/unit/program"
    chmod +x "$WORK/tests/unit/program"
    LIMIT_FACTOR=1 JOBS=1 STALL_MS='' XDG_CACHE_HOME=$WORK/cache \
        refute "$ROOT/tests/run.sh" "$WORK/build" "$WORK/case.sh" "$WORK/tests/unit/program" >"$WORK/out"
    [ "$(grep -cE "^FAIL .* $1\$" "$WORK/out")" -eq 2 ] || fail "$2: expected '$1': $(cat "$WORK/out")"
}

ends_with 'exit code 137: .* before the time limit' 'kill -KILL $$'
ends_with 'exit code 124' 'timeout 0.01 sleep 900'
LIMIT_S=1 ends_with 'over its time limit of 1 s' 'exec sleep 900'
# It exits with 124 only if the limit expires before the shell has started.
LIMIT_S=1 ends_with 'over its time limit of 1 s(, and had to be killed)?' 'trap "kill -KILL 0" TERM; sleep 900 & wait'

# Each of three cases ends only when all three have started. The fourth has the longest limit, so it heads the queue.
mkdir "$WORK/queue"
for n in 1 2 3; do
    echo "cd $WORK/queue; touch started$n; until ls started{1,2,3}; do sleep 0.1; done; touch ended$n" >"$WORK/queue/$n.sh"
done
# runs_last VARIANT MARK
runs_last() {
    rm -rf "$WORK"/queue/{started,ended}? "$WORK/cache"
    printf '%s\n' "# $2: on purpose" '# limit: 9000' "ls $WORK/queue/ended{1,2,3}" >"$WORK/queue/4.sh"
    VARIANT=$1 LIMIT_S=$PATIENCE_S JOBS=3 STALL_MS='' XDG_CACHE_HOME=$WORK/cache \
        "$ROOT/tests/run.sh" "$WORK/build" "$WORK"/queue/*.sh | finds -x '4 passed, 0 failed'
}
runs_last release alone
runs_last asan alone
runs_last tsan 'alone under a sanitizer'
refute runs_last release 'alone under a sanitizer'

cat >"$WORK/crash.sh" <<END
. "$ROOT/tests/e2e/lib.sh"
vs_mount
kill -SEGV "\$(vs_worker_pid "\$(vs_pid)")"
await "\$PATIENCE_S" finds 'has taken over' "\$DATA/vstackfs.log"
END
! CASE_DIR=$CASE_DIR/crash CASE_LOGS=$WORK/logs bash "$WORK/crash.sh" &>"$WORK/out" || fail "a crash went unnoticed"
finds -x 'FAILED: a daemon has crashed' "$WORK/out"

echo secret >"$WORK/log"
finds secret "$WORK/log" "$WORK/no such log"

for command in no_such_command 'kill -SEGV $$'; do
    ! (refute sh -c "$command") 2>/dev/null || fail "'$command' counts as a refusal"
done
for value in null '' '1 MB'; do
    ! (at_most value "$value" 5) 2>/dev/null || fail "'$value' counts as a number"
done
