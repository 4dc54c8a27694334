#!/usr/bin/env bash
# A test that finds nothing may be blind. From random sequences, the conservation test must find that 1.0.0 breaks each of its
# three laws. About one seed in five raises an alarm there, and about one in twenty for each of the rarer laws.
# limit: 3600
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/conservation_lib.sh"
. "$ROOT/tests/e2e/releases_lib.sh"

use_release d29d0aa7
refute conservation_test "$OLD" --avoid= --layouts disks,migrated --jobs $((2 * $(nproc))) --keep-going --shorten 0 \
    --seeds "${SEEDS:-$(seq -s , 200)}" >"$WORK/output"
grep -E '^(seed|[0-9]+ seeds)' "$WORK/output"
for alarm in 'content is lost' 'the stated fault tolerance is false' 'a documented remedy aborts'; do
    grep -q "^FAILED: seed [0-9]*: $alarm" "$WORK/output" || fail "no seed has raised the alarm '$alarm'"
done
! grep -A 20 '^FAILED: seed [0-9]*: the test is broken' "$WORK/output" || fail "the test is broken"
