#!/usr/bin/env bash
# tests/release.sh repeats a step only after its inputs have changed, and counts a skipped case as not passed.
# It runs steps side by side unless they must be alone, and keeps the whole logs of a failure.
. "$(dirname "$0")/../lib.sh"

mkdir -p "$WORK"/{bin,tree/{docs,fs,tests/{fuzz,e2e/{cases,long}}}}
(cd "$ROOT" && cp --parents tests/{release.sh,run.sh,e2e/lib.sh} packaging/commit.sh "$WORK/tree")
cd "$WORK/tree"
git init -q
touch tests/e2e/long/s3_minio.sh
export STALL_MS='' XDG_CACHE_HOME=$WORK/cache VS_TIMING='' SOAK_MINUTES=2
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
    PATH=$WORK/bin:$PATH VSTACK_COMMIT=$1 TIMING=$2 RESULTS=$WORK/results tests/release.sh "$CASE_DIR/build" 'sl*' timing "${@:3}" \
        >"$WORK/table" || rc=$?
    echo "$rc:$(xargs <"$CASE_DIR/calls")"
}

equal "first run" "$(check abc fails)" "1:test-timing test-slow"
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

# change_repeats FILE TARGETS
change_repeats() {
    echo '# changed' >>"$1"
    equal "run after a change of $1" "$(check def passes fuzz)" "0:$2"
}
change_repeats README.md ''
change_repeats docs/picture.webp ''
change_repeats tests/e2e/long/s3_minio.sh ''
change_repeats tests/e2e/cases/one.sh 'test-timing test-slow'
change_repeats tests/e2e/lib.sh 'fuzz test-timing test-slow'
for _ in new changed; do change_repeats fs/source.c 'fuzz test-timing test-slow'; done

# Each of two steps ends only when both have started. The first in the order must wait for them.
for n in 2 3; do
    echo "cd $WORK; touch started$n; until ls started{2,3}; do sleep 0.1; done; touch ended$n" >"tests/e2e/long/queue$n.sh"
done
printf '%s\n' '# alone: on purpose' "ls $WORK/ended{2,3} && [ \"\$VS_TIMING\" = 1 ]" >tests/e2e/long/queue1.sh
equal "steps in the queue" "$(STEP_JOBS=2 check def passes 'long-queue*')" 0:
finds -x '5 passed, 0 failed' "$WORK/table"
echo '# changed' >>tests/e2e/long/queue2.sh
check def passes
finds '^| long-queue2 | outdated |' "$WORK/table"
finds '^| long-queue3 | passed |' "$WORK/table"

rm fs/source.c
mkdir -p "$CASE_DIR/build"
ln -s "$VSTACKFS" "$CASE_DIR/build/vstackfs"
cat >"$CASE_DIR/failing.sh" <<'CASE'
. tests/e2e/lib.sh
mkdir -p "$DATA/log"
seq 1000 >"$DATA/log/meta-1.log"
fail "on purpose"
CASE
equal "run with a failing case" "$(check ghi runs)" "1:test-timing test-slow"
rm -r "$CASE_DIR/build"
equal "its repetition" "$(check ghi passes)" 0:test-timing
finds 'on purpose' "$WORK"/results/timing.failed-*/failing.log
cmp <(seq 1000) "$WORK"/results/timing.failed-*/failing.daemons/data/log/meta-1.log
