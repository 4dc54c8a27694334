#!/usr/bin/env bash
# tests/release.sh resumes after the steps that have passed on this commit, and counts a skipped case as not passed.
# It keeps the whole logs of a failure.
. "$(dirname "$0")/../lib.sh"

mkdir "$WORK/bin"
install /dev/stdin "$WORK/bin/make" <<'MAKE'
#!/bin/sh
echo "$1" >>"$CASE_DIR/calls"
case $1:$TIMING in
test-timing:fails) echo "1 passed, 1 failed"; exit 1 ;;
test-timing:runs) exec tests/run.sh "$CASE_DIR/build" "$CASE_DIR/failing.sh" ;;
test-timing:skips) printf '%s\n' "skip e2e/one 0.1 s" "1 passed, 0 failed, 1 skipped" ;;
*) printf '%s\n' "2 passed, 0 failed" "3 passed, 0 failed" ;;
esac
MAKE

# check COMMIT TIMING [STEP]: prints the exit code, and the targets that were run.
check() {
    local rc=0
    : >"$CASE_DIR/calls"
    PATH=$WORK/bin:$PATH VSTACK_COMMIT=$1 TIMING=$2 RESULTS=$WORK/results "$ROOT/tests/release.sh" "$BUILD" 'sl*' timing "${@:3}" \
        >"$WORK/table" || rc=$?
    echo "$rc:$(xargs <"$CASE_DIR/calls")"
}

equal "first run" "$(check abc fails)" "1:test-slow test-timing"
finds -E '^\| slow \| passed \| abc \| [0-9]+ \| 5 passed, 0 failed' "$WORK/table"
finds '^| timing | FAILED | abc |' "$WORK/table"
finds '^| long-s3_minio | not run |' "$WORK/table"
equal "run with a skipped case" "$(check abc skips)" 1:test-timing
finds '^| timing | skipped |' "$WORK/table"
equal "run that passes" "$(check abc passes)" 0:test-timing
equal "repeated run" "$(check abc fails)" 0:
equal "short soak" "$(SOAK_MINUTES=2 check abc passes fuzz)" 0:fuzz
equal "longer soak" "$(SOAK_MINUTES=4 check abc passes fuzz)" 0:fuzz
equal "shorter soak" "$(SOAK_MINUTES=3 check abc passes fuzz)" 0:
finds '^| fuzz | passed | .* | 4 |$' "$WORK/table"
equal "run on another commit" "$(check def passes)" "0:test-slow test-timing"
for _ in 1 2; do equal "run with uncommitted changes" "$(check def.dirty passes)" "0:test-slow test-timing"; done

mkdir "$CASE_DIR/build"
ln -s "$VSTACKFS" "$CASE_DIR/build/vstackfs"
cat >"$CASE_DIR/failing.sh" <<'CASE'
. tests/e2e/lib.sh
mkdir -p "$DATA/log"
seq 1000 >"$DATA/log/meta-1.log"
fail "on purpose"
CASE
equal "run with a failing case" "$(STALL_MS='' XDG_CACHE_HOME=$WORK/cache check ghi runs)" "1:test-slow test-timing"
rm -r "$CASE_DIR/build"
equal "its repetition" "$(check ghi passes)" 0:test-timing
finds 'on purpose' "$WORK"/results/timing.failed-*/failing.log
cmp <(seq 1000) "$WORK"/results/timing.failed-*/failing.daemons/data/log/meta-1.log
