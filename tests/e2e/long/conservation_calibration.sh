#!/usr/bin/env bash
# A test that finds nothing may be blind. From random sequences, the conservation test must find that 1.0.0 breaks each of its
# three laws. About one seed in five raises an alarm there, and about one in twenty for each of the rarer laws.
# limit: 3600
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/conservation_lib.sh"
. "$ROOT/tests/e2e/releases_lib.sh"

ALARMS=('content is lost' 'the stated fault tolerance is false' 'a documented remedy aborts')
BATCH=20 SEEDS_MAX=200

missing_alarms() {
    for alarm in "${ALARMS[@]}"; do
        grep -q "^FAILED: seed [0-9]*: $alarm" "$WORK/output" || echo "$alarm"
    done
}

use_release d29d0aa7
for last in $(seq $BATCH $BATCH $SEEDS_MAX); do
    conservation_test "$OLD" --layouts disks,migrated --jobs $((2 * $(nproc))) --keep-going --shorten 0 \
        --seeds "$(seq -s , $((last - BATCH + 1)) "$last")" >>"$WORK/output" || equal "the exit code after an alarm" $? 1
    [ -n "$(missing_alarms)" ] || break
done
grep -E '^(seed|[0-9]+ seeds)' "$WORK/output"
equal "alarms that no seed has raised" "$(missing_alarms)" ""
! grep -A 20 '^FAILED: seed [0-9]*: the test is broken' "$WORK/output" || fail "the test is broken"
