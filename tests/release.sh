#!/usr/bin/env bash
# Runs everything that .ci/run leaves out, and prints a table. `make release-check` calls it.
#
#   tests/release.sh BUILD [PATTERN...]     only the steps whose names match a shell pattern
#
# Most steps share one queue. Those that need a core for themselves follow, one per core, and then, one at a time, the
# steps that use all cores or have tight bounds on time.
# A step that has passed is not run again until its inputs change or SOAK_MINUTES grows, so the same command resumes.
# Except on other platforms, a step with a skipped case has not passed. The exit code is 0 if all selected steps have
# passed. It needs root, a git checkout and an idle machine.
#
# Environment:
#   SOAK_MINUTES  length of the soak steps: their duration, or in proportion their rounds; default 2
#   STEP_JOBS     steps at a time in the queue; default: two per core
#   RESULTS       directory for the results and logs; default BUILD/release-check
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

BUILD=${1:?usage: tests/release.sh BUILD [PATTERN...]}
shift
patterns=("${@:-*}")
RESULTS=${RESULTS:-$BUILD/release-check}
SOAK_MINUTES=${SOAK_MINUTES:-2}
STEP_JOBS=${STEP_JOBS:-$((2 * $(nproc)))}
SOAK_S=$((SOAK_MINUTES * 60))
COMMIT=$(packaging/commit.sh)
export MAKEFLAGS='' # Each make chooses its own number of jobs.

# run_test [VARIABLE=VALUE...] TEST
run_test() {
    env LIMIT_S=$((3600 + 2 * SOAK_S)) "${@:1:$#-1}" tests/run.sh "$BUILD" "${!#}"
}

# is_soak NAME: whether SOAK_MINUTES sets the length of this step.
is_soak() {
    [[ $1 == @(soak-*|long-cluster_chaos|long-*_soak|fuzz) ]]
}

# rounds N: N for a soak of 30 minutes, and in proportion for others.
rounds() {
    echo $((($1 * SOAK_MINUTES + 29) / 30))
}

# each_step FUNCTION: calls it with the name and the command of each step.
each_step() {
    local cases=tests/e2e/cases name path
    local -A settings=([cluster_chaos]="CHAOS_S=$SOAK_S" [model_soak]="MINUTES=$SOAK_MINUTES"
        [conservation_soak]="MINUTES=$SOAK_MINUTES" [year_soak]="DAYS=$((50 + $(rounds 315)))"
        [meta_chaos]="FAULTS=100 KILLS=25 FREEZES=25 GAP_MS=1000")

    "$1" slow make test-slow
    for name in debian13 debian12 dist arm64 package systemd docker setup13 setup12 turns linux6.12 smart; do
        "$1" "platform-$name" make test-platforms PLATFORM=$name
    done
    "$1" timing make test-timing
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
    "$1" soak-fsx run_test FSX_S=$((SOAK_S / 2)) $cases/fsx.sh # for each of two files
    "$1" soak-fsstress run_test FSSTRESS_S=$SOAK_S $cases/fsstress.sh
    "$1" soak-stress run_test STRESS_S="$(rounds 300)" $cases/stress.sh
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

# phase_of NAME COMMAND...: prints queue, core or alone.
phase_of() {
    case $1 in
    size-* | chaos-mutants) echo alone ;;  # They have bounds on time.
    slow | platform-debian*) echo alone ;; # They have queues of their own.
    platform-setup* | platform-turns | platform-linux* | platform-smart) echo core ;; # An emulated machine starves in the queue.
    long-memory_churn) echo core ;;                                                   # It takes half an hour of CPU time.
    timing | long-machine_* | long-deployment_faults | long-cluster_idle) echo core ;; # They mostly wait for timeouts.
    *) if [[ ${!#} == *.sh ]] && grep -qs '^# alone: ' "${!#}"; then echo alone; else echo queue; fi ;;
    esac
}

# hash_files PATHSPEC...: of the names and contents in the working tree, without the documentation.
hash_files() {
    git ls-files -z -co --exclude-standard -- "$@" ':!*.md' ':!docs' | LC_ALL=C sort -z | xargs -0 -r sha256sum 2>&1 | sha256sum
}

# The product and the helpers of the tests: everything but the tests themselves, which inputs_of() assigns to their steps.
TEST_DIRECTORIES=(tests/{e2e/cases,e2e/long,unit,contract,fuzz,sim,models,platforms,lint})
git rev-parse --git-dir >/dev/null || exit 2
COMMON_INPUTS=$(hash_files . ':!.ci' ':!tests/*.txt' ':!tests/release.sh' "${TEST_DIRECTORIES[@]/#/:!}")

# inputs_of NAME COMMAND...: a hash of all that can change the result of a step.
inputs_of() {
    local suite=(tests/{e2e/cases,unit,contract,fuzz,sim} 'tests/*.txt') command="${*:2}" test=${!#} own
    case $1 in
    slow | timing) own=("${suite[@]}") ;;
    platform-*) own=("${suite[@]}" tests/platforms tests/e2e/long/backup_drill.sh) ;;
    sweep-*) own=("${test#"$BUILD/"}.c") ;;
    chaos-mutants) own=(tests/chaos) ;;
    models | fuzz) own=("tests/$1") ;;
    *)
        own=("$test")
        ! grep -qs 'cases/' "$test" || own+=("${suite[@]}") # It runs other tests.
        ;;
    esac
    ! is_soak "$1" || command=${command//[0-9 ]/} # has_passed() compares its length.
    { echo "$COMMON_INPUTS $command"; hash_files "${own[@]}"; } | sha256sum | cut -c 1-16
}

# Sets result, inputs, commit, minutes, seconds and counts.
load_result() {
    result='not run' inputs='' commit='' minutes='' seconds='' counts=''
    [ ! -e "$RESULTS/$1.result" ] || read -r result inputs commit minutes seconds counts <"$RESULTS/$1.result"
}

# has_passed NAME COMMAND...
has_passed() {
    load_result "$1"
    [ "$result" != passed ] || [ "$inputs" = "$(inputs_of "$@")" ] || result=outdated
    [ "$result" = passed ] && { ! is_soak "$1" || [ "$minutes" -ge "$SOAK_MINUTES" ]; }
}

# keep_failure NAME LOG: later steps and repetitions overwrite the logs.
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
    inputs=$(inputs_of "$@")
    echo "== $1 (log: $log)"
    rm -f "$RESULTS/$1.result"
    if "${@:2}" >"$log" 2>&1 </dev/null; then result=passed; else result=FAILED; fi
    # A case that cannot run here is no evidence. A platform's tree lacks the optional tools of some cases.
    ! grep -q '^skip e2e/' "$log" || [[ $1 == platform-* ]] || result=${result/passed/skipped}
    counts=$(awk '/^[0-9]+ passed, [0-9]+ failed/ { p += $1; f += $3; s += $5; n++ }
        END { if (n) printf "%d passed, %d failed, %d skipped", p, f, s }' "$log")
    echo "$result $inputs $COMMIT $SOAK_MINUTES $((SECONDS - start)) $counts" >"$RESULTS/$1.result"
    [ "$result" = passed ] || keep_failure "$1" "$log"
}

is_due() {
    is_selected "$1" && ! has_passed "$@"
}

# Each step has a process group of its own, so that stop_steps() reaches all of it.
start_step() {
    set -m
    run_step "$@" &
    set +m
}

stop_steps() {
    local group
    for group in $(jobs -pr); do kill -TERM -- "-$group"; done
    exit 130
}

# start_in_phase NAME COMMAND...: if the step belongs to $phase, as soon as fewer than $slots steps run.
start_in_phase() {
    [ "$(phase_of "$@")" = "$phase" ] && is_due "$@" || return 0
    while [ "$(jobs -pr | wc -l)" -ge "$slots" ]; do wait -n; done
    [ "$phase" = alone ] || local -x LOG_DIR=$RESULTS/$1.logs
    [ "$phase" = queue ] || [ "$2" != run_test ] || local -x VS_TIMING=1
    start_step "$@"
}

# run_phase PHASE SLOTS
run_phase() {
    local phase=$1 slots=$2 start=$SECONDS
    each_step start_in_phase
    wait
    echo "== the phase $phase took $((SECONDS - start)) s"
}

print_row() {
    if has_passed "$@"; then
        ! is_selected "$1" || passed=$((passed + 1))
    elif is_selected "$1"; then
        failed=$((failed + 1))
    fi
    is_soak "$1" || minutes=''
    echo "| $1 | $result | $commit | $seconds | $counts | $minutes |"
}

trap stop_steps INT TERM HUP
mkdir -p "$RESULTS"
run_phase queue "$STEP_JOBS"
run_phase core "$(nproc)"
run_phase alone 1
printf '\n| step | result | commit | seconds | tests | SOAK_MINUTES |\n|---|---|---|---|---|---|\n'
passed=0 failed=0
each_step print_row
printf '\nfinished after %d s\n%d passed, %d failed\n' $SECONDS $passed $failed
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
