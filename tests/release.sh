#!/usr/bin/env bash
# Runs everything that .ci/run leaves out, one step at a time, and prints a table. `make release-check` calls it.
#
#   tests/release.sh BUILD [PATTERN...]     only the steps whose names match a shell pattern
#
# A step that has passed on this commit, with at least these SOAK_MINUTES, is not run again, so the same command resumes.
# Except on other platforms, a step with a skipped case has not passed. The exit code is 0 if all selected steps have
# passed. It needs root and an idle machine.
#
# Environment:
#   SOAK_MINUTES  length of the soak steps: their duration, or in proportion their rounds; default 30
#   RESULTS       directory for the results and logs; default BUILD/release-check
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

BUILD=${1:?usage: tests/release.sh BUILD [PATTERN...]}
shift
patterns=("${@:-*}")
RESULTS=${RESULTS:-$BUILD/release-check}
SOAK_MINUTES=${SOAK_MINUTES:-30}
SOAK_S=$((SOAK_MINUTES * 60))
COMMIT=$(packaging/commit.sh)
export MAKEFLAGS='' # Each make chooses its own number of jobs.

# run_test [VARIABLE=VALUE...] TEST
run_test() {
    env VS_TIMING=1 LIMIT_S=$((3600 + 2 * SOAK_S)) "${@:1:$#-1}" tests/run.sh "$BUILD" "${!#}"
}

# is_soak NAME: whether SOAK_MINUTES sets the length of this step.
is_soak() {
    [[ $1 == @(soak-*|long-cluster_chaos|long-*_soak|fuzz) ]]
}

# rounds N: N for the default SOAK_MINUTES, and in proportion for others.
rounds() {
    echo $((($1 * SOAK_MINUTES + 29) / 30))
}

# each_step FUNCTION: calls it with the name and the command of each step.
each_step() {
    local cases=tests/e2e/cases name path
    local -A settings=([cluster_chaos]="CHAOS_S=$SOAK_S" [model_soak]="MINUTES=$SOAK_MINUTES"
        [conservation_soak]="MINUTES=$SOAK_MINUTES"
        [meta_chaos]="FAULTS=100 KILLS=25 FREEZES=25 GAP_MS=1000")

    "$1" slow make test-slow
    "$1" timing make test-timing
    for name in debian13 debian12 arm64 linux6.12 smart package systemd docker; do
        "$1" "platform-$name" make test-platforms PLATFORM=$name
    done
    for path in tests/e2e/long/*.sh; do
        name=$(basename "$path" .sh)
        # shellcheck disable=SC2086  # a list of words
        "$1" "long-$name" run_test ${settings[$name]:-} "$path"
    done
    for name in test_recover test_scrub test_maint; do
        "$1" "sweep-$name" run_test VS_SWEEP=50 "$BUILD/tests/unit/node/disk/$name"
    done
    "$1" soak-kill9 run_test KILL_CYCLES="$(rounds 1000)" $cases/kill9.sh
    "$1" soak-backward_writes run_test SEEDS="$(seq -s ' ' "$(rounds 200)")" $cases/backward_writes.sh
    "$1" soak-two_mounts run_test OPERATIONS="$(rounds 20000)" $cases/cluster_two_mounts_random.sh
    "$1" soak-fsx run_test FSX_S=$SOAK_S $cases/fsx.sh
    "$1" soak-fsstress run_test FSSTRESS_S=$SOAK_S $cases/fsstress.sh
    "$1" size-big_file run_test BIG_MIB=16384 $cases/big_file.sh
    "$1" size-live_recording run_test GROW_MIB=60 $cases/live_recording.sh
    "$1" chaos-mutants make chaos-mutants
    "$1" models make models FULL=1
    "$1" fuzz make fuzz FUZZ_S=$((2 * SOAK_MINUTES))
}

is_selected() {
    local pattern
    for pattern in "${patterns[@]}"; do
        # shellcheck disable=SC2053  # it is a pattern
        [[ $1 != $pattern ]] || return 0
    done
    return 1
}

# Sets result, commit, minutes, seconds and counts.
load_result() {
    result='not run' commit='' minutes='' seconds='' counts=''
    [ ! -e "$RESULTS/$1.result" ] || read -r result commit minutes seconds counts <"$RESULTS/$1.result"
}

has_passed() {
    load_result "$1"
    [ "$result $commit" = "passed $COMMIT" ] && { ! is_soak "$1" || [ "$minutes" -ge "$SOAK_MINUTES" ]; }
}

# keep_failure NAME LOG: the next step deletes the logs of the tests, and a repetition overwrites that of the step.
keep_failure() {
    local kept whole
    kept=$(mktemp -d "$RESULTS/$1.failed-XXXX")
    cp "$2" "$kept/step.log"
    sed -n 's/^---- .* (whole log: \(.*\)\.log)$/\1/p' "$2" | while IFS= read -r whole; do
        [ ! -e "$whole.log" ] || cp -r "$whole".* "$kept/"
    done
    tail -n 20 "$2"
    echo "The logs are kept in $kept"
}

run_step() {
    local log=$RESULTS/$1.log start=$SECONDS
    is_selected "$1" || return 0
    # Neither of these names identifies the source.
    [[ $COMMIT == unknown || $COMMIT == *.dirty ]] || ! has_passed "$1" || return 0
    echo "== $1 (log: $log)"
    rm -f "$RESULTS/$1.result"
    if "${@:2}" >"$log" 2>&1 </dev/null; then result=passed; else result=FAILED; fi
    # A case that cannot run here is no evidence. A platform's tree lacks the optional tools of some cases.
    ! grep -q '^skip e2e/' "$log" || [[ $1 == platform-* ]] || result=${result/passed/skipped}
    counts=$(awk '/^[0-9]+ passed, [0-9]+ failed/ { p += $1; f += $3; s += $5; n++ }
        END { if (n) printf "%d passed, %d failed, %d skipped", p, f, s }' "$log")
    echo "$result $COMMIT $SOAK_MINUTES $((SECONDS - start)) $counts" >"$RESULTS/$1.result"
    [ "$result" = passed ] || keep_failure "$1" "$log"
}

print_row() {
    if has_passed "$1"; then
        ! is_selected "$1" || passed=$((passed + 1))
    elif is_selected "$1"; then
        failed=$((failed + 1))
    fi
    is_soak "$1" || minutes=''
    echo "| $1 | $result | $commit | $seconds | $counts | $minutes |"
}

trap 'exit 130' INT TERM
mkdir -p "$RESULTS"
each_step run_step
printf '\n| step | result | commit | seconds | tests | SOAK_MINUTES |\n|---|---|---|---|---|---|\n'
passed=0 failed=0
each_step print_row
printf '\n%d passed, %d failed\n' $passed $failed
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
