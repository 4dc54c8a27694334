#!/usr/bin/env bash
# Runs test programs and e2e cases, and ends with the line "N passed, N failed[, N skipped]".
#
#   tests/run.sh BUILD [PROGRAM | CASE.sh]...
#
# A PROGRAM is a CMocka program: each of its test functions counts. A CASE.sh is one test: exit 0
# passed, 77 skipped (its last line is the reason), anything else failed. Both get a time limit
# ("# limit: SECONDS" in a case) and a log in BUILD/logs/; the log of a failure is printed.
#
# All tests share one queue, except for cases with a line "# alone: REASON", which run last, one at a time.
# "# alone under a sanitizer: REASON" counts with VARIANT=asan and VARIANT=tsan.
# The longest run first, by the times of the last run on this machine, so that none is left alone at the end;
# where there are none, cases first, by their limits. The ten slowest are printed, and the ten that took most
# processor time, as root on a machine with cgroup2.
#
# Environment:
#   JOBS          tests at a time; default: three per core, because cases mostly wait
#   LOG_DIR       replaces BUILD/logs, for runs that overlap
#   LIMIT_S       the time limit of a test that does not ask for more; default 900
#   LIMIT_FACTOR  multiplies the time limits; sanitizers are slow
#   LOG_LINES     lines printed of a failed test's log; default 150
#   STALL_MS      freeze the tests for this long every few seconds, to find those that need a fast machine
set -uo pipefail

# ThreadSanitizer needs its shadow where address randomisation of new kernels may put something else.
if [ "${VARIANT:-}" = tsan ] && [ -z "${VS_NO_RANDOM:-}" ] && setarch -R true 2>/dev/null; then
    VS_NO_RANDOM=1 exec setarch -R "$0" "$@"
fi

BUILD=$(realpath -m "${1:?usage: tests/run.sh BUILD [PROGRAM|CASE.sh]...}")
shift
JOBS=${JOBS:-$((3 * $(nproc)))}
LIMIT_FACTOR=${LIMIT_FACTOR:-1}
LOG_LINES=${LOG_LINES:-150}
LIMIT_S=${LIMIT_S:-900} # many times what any test needs: only a hang lasts so long

LOGS=$(realpath -m "${LOG_DIR:-$BUILD/logs}")
unset LOG_DIR # A runner that a test starts must not delete these logs.
export CASE_LOGS=$LOGS/e2e
TIMES=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/vstack-times/$(basename "$BUILD") # a new checkout knows them, too
ONE_THREAD=$BUILD/one_thread # unit tests that started no thread when they last ran
rm -rf "$LOGS"
mkdir -p "$BUILD" "$LOGS" "$(dirname "$TIMES")"
export BUILD
export ASAN_OPTIONS="${ASAN_OPTIONS:-detect_leaks=1:abort_on_error=0:exitcode=99}"
export UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1}"
export TSAN_OPTIONS="${TSAN_OPTIONS:-exitcode=99:second_deadlock_stack=1:no_huge_pages_for_shadow=0:suppressions=$PWD/tests/tsan.supp}"

# Interrupted, we end what runs, let it clean up, and then end ourselves.
running=()
stop_all() {
    trap '' INT TERM
    for pid in "${running[@]}"; do
        kill -TERM "$pid" 2>/dev/null
    done
    wait
    exit 130
}
trap stop_all INT TERM

# limited SECONDS LOG COMMAND...: in a process group of its own; passes TERM on to it.
limited() {
    local limit=$1 log=$2 child rc
    shift 2
    timeout -k 20 "$limit" "$@" >"$log" 2>&1 </dev/null &
    child=$!
    trap 'kill -TERM "$child"' TERM
    wait "$child"
    rc=$?
    while [ -e "/proc/$child" ]; do # a TERM ended the wait, not yet the child
        wait "$child"
        rc=$?
    done
    return $rc
}

# What a test starts is in a control group of its own, daemons too, which knows their processor time.
ALL_GROUPS=$(findmnt -nrt cgroup2 -o TARGET | head -n 1)$(sed -n 's/^0:://p' /proc/self/cgroup)/vstack-tests-$$
group=''
enter_group() {
    group=$ALL_GROUPS/${1##*/}-$BASHPID
    mkdir -p "$group" 2>/dev/null && echo "$BASHPID" >"$group/cgroup.procs" || group=''
}
trap '[ -z "${staller:-}" ] || kill "$staller"; find "$ALL_GROUPS" -depth -type d -exec rmdir {} + 2>/dev/null' EXIT

# cpu_seconds: of this test until now, 0 without such groups.
cpu_seconds() {
    local us=0
    [ -z "$group" ] || read -r _ us <"$group/cpu.stat" # its first line is usage_usec
    echo "$((us / 1000000)).$((us / 100000 % 10))"
}

# settle NAME PASSED FAILED SKIPPED SECONDS REMARK: the result of one test, once.
settle() {
    local name=$1 passed=$2 failed=$3 skipped=$4 seconds=$5 remark=$6 word=ok
    [ "$skipped" -gt 0 ] && [ "$passed" -eq 0 ] && word=skip
    [ "$failed" -gt 0 ] && word=FAIL
    echo "$passed $failed $skipped $seconds $(cpu_seconds)" >"$LOGS/$name.result"
    printf '%-4s %-44s %6.1f s  %s\n' "$word" "$name" "$seconds" "$remark"
}

seconds_since() {
    local us=$((${EPOCHREALTIME/[.,]/} - ${1/[.,]/}))
    echo "$((us / 1000000)).$((us / 100000 % 10))"
}

# how_it_ended STATUS SECONDS LIMIT: `timeout` exits with 124 or 137, but so does a test whose own `timeout` expires,
# or that the OOM killer ends. Only its duration tells them apart.
how_it_ended() {
    local when=early
    [ "${2%.*}" -lt "$3" ] || when=late
    case $1-$when in
    143-*) echo "interrupted" ;;
    124-late) echo "over its time limit of $3 s" ;;
    137-late) echo "over its time limit of $3 s, and had to be killed" ;;
    137-early) echo "exit code 137: it or one of its commands got SIGKILL before the time limit" ;;
    *) echo "exit code $1" ;;
    esac
}

name_of() {
    case $1 in
    *.sh) echo "e2e/$(basename "$1" .sh)" ;;
    *) echo "${1#*/tests/}" ;;
    esac
}

# case_limit CASE.sh: the seconds it asks for.
case_limit() {
    local limit
    limit=$(sed -n 's/^# limit: \([0-9][0-9]*\)$/\1/p' "$1" | head -n 1)
    echo $((${limit:-0} > LIMIT_S ? limit : LIMIT_S))
}

run_program() {
    local program=$1 name limit start seconds rc counts passed failed skipped lost remark dir
    name=$(name_of "$program")
    limit=$((LIMIT_S * LIMIT_FACTOR))
    mkdir -p "$LOGS/${name%/*}"
    start=$EPOCHREALTIME
    dir=$(mktemp -d "${TMPDIR:-/var/tmp}/vs-test-XXXXXX") # CMocka tears down nothing whose setup failed
    TMPDIR=$dir CMOCKA_MESSAGE_OUTPUT=TAP limited "$limit" "$LOGS/$name.log" "$program"
    rc=$?
    seconds=$(seconds_since "$start")
    rm -rf --one-file-system "$dir"
    # TAP: "1..N" per group, then "ok"/"not ok" per test. A test announced but never heard of
    # (the program died) has failed.
    counts=$(awk '
        /^1\.\.[0-9]+/ { split($0, a, /\.\./); plan += a[2] }
        /^(not )?ok [0-9]+ # SKIP/ { skipped++; next } # CMocka says "not ok 2 # SKIP name"
        /^ok / { passed++ }
        /^not ok / { failed++ }
        END { lost = plan - passed - failed - skipped
              print passed + 0, failed + 0, skipped + 0, (lost > 0 ? lost : 0) }' "$LOGS/$name.log")
    read -r passed failed skipped lost <<<"$counts"
    remark="$((passed + failed + skipped + lost)) tests"
    if [ "$rc" -ne 0 ] && [ $((failed + lost)) -eq 0 ]; then
        lost=1 # died outside its tests: a leak report, a crash at exit
    fi
    if [ $((passed + failed + skipped + lost)) -eq 0 ]; then
        lost=1
        remark="ran no test"
    fi
    failed=$((failed + lost))
    [ "$failed" -gt 0 ] && remark+=", $failed failed, $(how_it_ended $rc "$seconds" $limit)"
    settle "$name" "$passed" "$failed" "$skipped" "$seconds" "$remark"
}

# left_behind DIR: mounts below DIR, and processes that name it or were started by that case; both are
# ended and told.
left_behind() {
    local dir=$1 target pid cmd task
    awk -v d="$dir/" 'index($5, d) == 1 { print $5 }' /proc/self/mountinfo | sort -r |
        while read -r target; do
            echo "left a mount: $target"
            umount -l "$(printf '%b' "$target")"
        done
    { # one grep over all processes, not one a process: there may be hundreds
        grep -lsF -- "$dir/" /proc/[0-9]*/cmdline
        grep -lszxF -- "CASE_DIR=$dir" /proc/[0-9]*/environ
    } | cut -d/ -f3 | sort -u | while read -r pid; do
        [ "$pid" = $$ ] && continue
        cmd=$({ tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null)
        [ -e "/proc/$pid/exe" ] || continue # a zombie is gone; its parent has not looked yet
        echo "left a process: $pid $cmd"
        # What its threads wait for: the only witness of a hang.
        for task in "/proc/$pid/task"/*; do
            echo "    $(cat "$task/comm"): $(grep -m 1 ^State "$task/status"), in $(cat "$task/wchan"), $(grep ^TracerPid "$task/status")"
        done 2>/dev/null | sort | uniq -c
        kill -KILL "$pid" 2>/dev/null
    done
}

# As root, each case has a loopback and mounts of its own: no other test can take the port of a daemon that it has killed,
# or keep its mount alive in a copy of the list of mounts. A case with a line "# network: REASON" keeps the machine's network.
# shellcheck disable=SC2016  # for that shell
NAMESPACES=(unshare --net --mount sh -c 'ip link set lo up && exec "$@"' -)
"${NAMESPACES[@]}" true 2>/dev/null && [ -z "${S3_ENDPOINT:-}" ] || NAMESPACES=()

run_case() {
    local case=$1 name limit start seconds rc left remark='' namespaces=("${NAMESPACES[@]}")
    name=$(name_of "$case")
    limit=$(($(case_limit "$case") * LIMIT_FACTOR))
    mkdir -p "$LOGS/e2e"
    start=$EPOCHREALTIME
    CASE_DIR=$BUILD/e2e/$(basename "$case" .sh)
    export CASE_DIR
    if [ ${#namespaces[@]} -gt 0 ] && grep -q '^# network: ' "$case"; then
        namespaces=(unshare --mount)
    fi
    limited "$limit" "$LOGS/$name.log" "${namespaces[@]}" bash "$case"
    rc=$?
    seconds=$(seconds_since "$start")
    export -n CASE_DIR # else the search would find its own processes
    left=$(left_behind "$CASE_DIR" 2>&1)
    rm -rf --one-file-system "$CASE_DIR"
    if [ -n "$left" ]; then
        echo "$left" >>"$LOGS/$name.log"
        [ $rc -ne 0 ] || rc=1
        remark="left mounts or processes behind, "
    fi
    case $rc in
    0) settle "$name" 1 0 0 "$seconds" "" ;;
    77) settle "$name" 0 0 1 "$seconds" "$(tail -n 1 "$LOGS/$name.log")" ;;
    *) settle "$name" 0 1 0 "$seconds" "$remark$(how_it_ended $rc "$seconds" $limit)" ;;
    esac
}

# longest_first TEST...: a line each.
longest_first() {
    local test name seconds
    local -A known
    while read -r name seconds; do
        [ -z "$name" ] || known[$name]=$seconds # an interrupted run may have left an empty line
    done < <(cat "$TIMES" 2>/dev/null)
    for test in "$@"; do
        seconds=${known[$(name_of "$test")]:-}
        if [ -z "$seconds" ]; then
            case $test in
            *.sh) seconds=$(case_limit "$test") ;;
            *) seconds=1 ;;
            esac
        fi
        printf '%s %s\n' "$seconds" "$test"
    done | sort -rn | cut -d' ' -f2-
}

# ThreadSanitizer has nothing to say of a program without threads; the release build knows which.
if [ "${VARIANT:-}" = tsan ] && [ -s "$BUILD/../release/one_thread" ]; then
    all=$#
    for t in "$@"; do
        shift
        grep -qxF "$(name_of "$t")" "$BUILD/../release/one_thread" || set -- "$@" "$t"
    done
    echo "$((all - $#)) of $all programs start no thread, and are left out"
fi

# start TEST
start() {
    local run=run_program
    [[ $1 != *.sh ]] || run=run_case
    { enter_group "$1"; $run "$1"; } &
    running+=($!)
}

# Simulates an overloaded machine: again and again, freezes half of the tests for STALL_MS. The others use the processors.
stall_tests() {
    local control frozen=()
    exec 2>/dev/null # the groups are removed at the end of the run
    thaw() { for control in "${frozen[@]}"; do echo 0 >"$control"; done; }
    trap 'thaw; exit' TERM
    while sleep "0.$((1 + RANDOM % 9))" && [ -e "/proc/$$" ]; do
        frozen=()
        for control in "$ALL_GROUPS"/*/cgroup.freeze; do
            ((RANDOM % 2)) || { frozen+=("$control") && echo 1 >"$control"; }
        done
        sleep "${STALL_MS}e-3"
        thaw
    done
}

staller=''
if [ -n "${STALL_MS:-}" ]; then
    mkdir "$ALL_GROUPS" || { echo "STALL_MS needs root and cgroup2" >&2; exit 2; }
    stall_tests &
    staller=$!
    disown
fi

# has_free_slot: fewer than JOBS tests run.
has_free_slot() {
    local i
    for i in "${!running[@]}"; do
        [ -e "/proc/${running[i]}" ] || unset "running[i]"
    done
    [ ${#running[@]} -lt "$JOBS" ]
}

must_be_alone() {
    local mark='alone'
    [[ ${VARIANT:-} != [at]san ]] || mark='alone( under a sanitizer)?'
    [[ $1 == *.sh ]] && grep -qE "^# $mark: " "$1"
}

alone=()
while IFS= read -r t; do
    if must_be_alone "$t"; then
        alone+=("$t")
        continue
    fi
    until has_free_slot; do wait -n; done
    start "$t"
done < <(longest_first "$@")
wait "${running[@]}" 2>/dev/null
for t in "${alone[@]}"; do
    running=()
    start "$t"
    wait "${running[@]}"
done

passed=0 failed=0 skipped=0
while IFS= read -r result; do
    read -r p f s _ <"$result"
    passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
    if [ "$f" -gt 0 ]; then
        name=${result#"$LOGS/"}
        name=${name%.result}
        printf '\n---- %s (whole log: %s)\n' "$name" "${result%.result}.log"
        tail -n "$LOG_LINES" "${result%.result}.log"
    fi
done < <(find "$LOGS" -name '*.result' | sort)

# A test without a result was lost by this runner; that is a failure too.
missing=$(($# - $(find "$LOGS" -name '*.result' | wc -l)))
[ "$missing" -eq 0 ] || echo "$missing tests left no result"
failed=$((failed + missing))
if [ $((passed + failed)) -eq 0 ]; then
    echo "no test was run"
    failed=1
fi

times=$(cd "$LOGS" && find . -name '*.result' -exec awk '{ print substr(FILENAME, 3, length(FILENAME) - 9), $4, $5 }' {} +)
cat - "$TIMES" <<<"$times" 2>/dev/null | awk '!seen[$1]++ { print $1, $2 }' >"$TIMES.$$" # tests not run now keep theirs
mv "$TIMES.$$" "$TIMES"
{ # the same for those without threads
    cut -d' ' -f1 <<<"$times" | grep -vxFf - "$ONE_THREAD" 2>/dev/null
    cut -d' ' -f1 <<<"$times" | grep '^unit/' | while IFS= read -r name; do
        grep -q '^# starts threads' "$LOGS/$name.log" || echo "$name"
    done
} >"$ONE_THREAD.$$"
mv "$ONE_THREAD.$$" "$ONE_THREAD"
if [ $# -gt 10 ]; then
    printf '\nthe slowest:\n'
    sort -k 2,2 -rn <<<"$times" | head -n 10 | awk '{ printf "%8.1f s  %s\n", $2, $1 }'
    awk '{ s += $3 } END { if (s > 0) printf "\nprocessor time: %.0f s, most of it:\n", s }' <<<"$times"
    sort -k 3,3 -rn <<<"$times" | head -n 10 | awk '$3 > 0 { printf "%8.1f s  %s\n", $3, $1 }'
fi

line="$passed passed, $failed failed"
[ "$skipped" -eq 0 ] || line+=", $skipped skipped"
echo
echo "$line"
[ "$failed" -eq 0 ]
