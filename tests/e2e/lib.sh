# shellcheck shell=bash
# The harness of the end-to-end cases: a private folder, a real mount, and words to check with.
#
#   . "$(dirname "$0")/../lib.sh"
#   vs_mount                     mounts $DATA on $MNT, returns when serving
#   vs_umount  vs_kill9          ends it politely, or not; both wait until the process is gone
#   vs_pid  vs_worker_pid        its supervisor, and the process that answers the requests
#   vs_remount [ARGUMENT...]     vs_umount and vs_mount
#
# A case ends at the first command that fails. A trap unmounts, ends what is left by its process
# number, and removes the folder (KEEP=1 keeps it). Exit code 77, through skip, is "cannot run here".
#
# Run one by hand: make test-e2e CASE=word, or bash tests/e2e/cases/word.sh (uses build/release).
set -Eeuo pipefail
export LC_ALL=C.UTF-8 TZ=UTC PYTHONDONTWRITEBYTECODE=1
GCC=$(realpath -qe "$(command -v gcc)" || :) # the one that built the programs, which may not be Debian's
export PATH="/usr/sbin:/usr/bin:/sbin:/bin:$PATH" # the programs of the packages first
export VSTACK_TEST_DISKS='' # No command sees a disk of this machine (fs/admin/disks/list.h).
umask 022

ROOT=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
BUILD=$(realpath -m "${BUILD:-$ROOT/build/${VARIANT:-release}}")
VSTACKFS=${VSTACKFS:-$BUILD/vstackfs}
CASE=$(basename "$0" .sh)
CASE_DIR=${CASE_DIR:-$BUILD/e2e/$CASE}
VIDEOS=${VIDEOS:-$ROOT/build/videos}
export CASE_DIR
DATA=$CASE_DIR/data MNT=$CASE_DIR/mnt WORK=$CASE_DIR/work
SYS=$ROOT/tests/e2e/sys.py
# shellcheck disable=SC2034  # words of the cases
{
    MIB=$((1024 * 1024))
    CHUNK=$((4 * MIB)) # where a file that is no video is cut
    INLINE=65536       # files up to this live in the metadata
    CONTAINERS=(mp4 mp4last mp4frag mkv webm mov avi ts mpg flv ogv 3gp wmv)
    INDEX_LAST=" mp4last 3gp " # a stream of these is cut by size
    NOBODY=65534
}
# The deadline that catches hangs; tests/support/timing.h states the rules.
PATIENCE_S=$((120 * ${LIMIT_FACTOR:-1}))
# A slow machine is no failure of a node, a replica or the video parser (docs/operations/TROUBLESHOOTING.md).
export VSTACK_MIN_TIMEOUT=$PATIENCE_S

# no_trash REASON: libraries that the case creates from here on have no trash. Only for cases that need deleted data
# to be freed; all others run with the trash, as users do.
no_trash() {
    [ -n "${1:-}" ] || fail "no_trash needs a reason"
    export VSTACK_TRASH_DAYS=0
}

# default_timeouts COMMAND...: for the processes that must notice a frozen node or an outage of the metadata.
# Without a command it applies to the rest of the case. Such processes can also time out on a slow machine,
# so the case waits for the right state (await, cl_stored_as, despite_timeouts). It can still fail if the machine stalls for
# 5 s or more. So can one that depends on a timeout that VSTACK_MIN_TIMEOUT does not raise, such as an object store's, or
# on programs that systemd starts in a container, which have the default timeouts.
default_timeouts() {
    if [ $# -eq 0 ]; then VSTACK_MIN_TIMEOUT=0; else VSTACK_MIN_TIMEOUT=0 "$@"; fi
}

# Cases ask for a field of JSON thousands of times. jq 1.6 takes 30 ms to start, and gojq 3; it prints keys in sorted order.
jq() {
    gojq "$@"
}

# ---- saying no -----------------------------------------------------------------------------------

fail() {
    echo "FAILED: $*" >&2
    local depth=0
    while caller $depth >&2; do depth=$((depth + 1)); done
    trap - ERR
    exit 1
}

skip() {
    echo "SKIP: $*"
    exit 77
}

on_error() {
    echo "FAILED: ${BASH_SOURCE[1]}:$1: $2" >&2
}
trap 'on_error $LINENO "$BASH_COMMAND"' ERR

need_root() {
    [ "$(id -u)" -eq 0 ] || skip "needs root: $*"
}

# ---- the end of a case ---------------------------------------------------------------------------

our_mounts() {
    awk -v d="$CASE_DIR/" -v m="$MNT" 'index($5, d) == 1 || $5 == m { print $5 }' /proc/self/mountinfo | sort -r
}

# has_word WORD WORD2...: is it one of the others?
has_word() {
    local word
    for word in "${@:2}"; do [ "$word" != "$1" ] || return 0; done
    return 1
}

# Processes of the program under test that this case started: mounts, their helpers, commands.
our_pids() {
    pids_of "$VSTACKFS"
}

# pids_of PROGRAM [PROGRAM]: their processes that this case started.
pids_of() {
    local exe environments=()
    for exe in /proc/[0-9]*/exe; do
        [ "$exe" -ef "$1" ] || { [ $# -gt 1 ] && [ "$exe" -ef "$2" ]; } || continue
        environments+=("${exe%exe}environ")
    done
    grep -lszxF -- "CASE_DIR=$CASE_DIR" /dev/null "${environments[@]}" | cut -d / -f 3 || : # none is no error
}

force_umount() {
    if [ "$(id -u)" -eq 0 ]; then
        umount -l "$1"
    else
        fusermount3 -uz "$1"
    fi
}

# force_writable DIR: clear the kernel's read-only flag of a mount. FUSE refuses a remount through fsconfig(2), which
# util-linux uses from 2.39 on.
force_writable() {
    LIBMOUNT_FORCE_MOUNT2=always mount -i -o remount,rw "$1"
}

# A case may define it anew: what must end before the mount can.
at_exit() {
    :
}

# find_daemon_logs: sets the array `logs` to those that are not empty.
find_daemon_logs() {
    local log
    logs=()
    for log in "$CASE_DIR"/{vstackfs.err,*.data/vstackfs.log} "$DATA"/{vstackfs.log,log/*.log,mounts/*/vstackfs.log}; do
        [ ! -s "$log" ] || logs+=("$log")
    done
}

# The supervisor hides the crash of a worker from the case, and redundancy hides that of a node or a replica.
show_crashes() {
    local logs
    find_daemon_logs
    grep -aE ': the worker (crashed|exited)|: assertion ".*" failed' /dev/null "${logs[@]}"
}

# The cause of a failure is often long before the end of a log.
keep_daemon_logs() {
    local kept=${CASE_LOGS:-$BUILD/logs/e2e}/${CASE_DIR##*/}.daemons logs log name
    find_daemon_logs
    for log in "${logs[@]}"; do
        name=${log#"$CASE_DIR"}
        install -D -m 644 "$log" "$kept$name"
    done
    [ ! -d "$kept" ] || echo "---- the whole logs are in $kept"
}

on_exit() {
    local rc=$? target pid report
    trap - EXIT ERR
    set +e
    cd /
    if [ $rc -ne 0 ] && [ $rc -ne 77 ]; then # a stopped mount or a background job would block the cleanup
        for pid in $(our_pids); do kill -CONT "$pid"; done
        for pid in $(jobs -p); do kill "$pid"; done
    fi
    at_exit
    for target in $(our_mounts); do
        if ! timeout "$PATIENCE_S" "$VSTACKFS" umount "$target" >/dev/null 2>>"$CASE_DIR/vstackfs.err"; then
            [ $rc -ne 0 ] || { echo "FAILED: vstackfs umount $target at the end" >&2; rc=1; }
            force_umount "$target"
        fi
    done
    for pid in $(our_pids); do
        ! gone_within "$PATIENCE_S" "$pid" || continue # a polite end takes a moment
        [ $rc -ne 0 ] || { echo "FAILED: process $pid did not end after umount" >&2; rc=1; }
        kill -KILL "$pid"
    done
    for report in "$CASE_DIR"/sanitizer.*; do
        [ -e "$report" ] || continue
        echo "---- $report"
        head -n 100 "$report"
        rc=1
    done
    if [ -z "${EXPECTS_CRASHES:-}" ] && show_crashes; then # A case that causes crashes sets it.
        echo "FAILED: a daemon has crashed" >&2
        rc=1
    fi
    if [ $rc -ne 0 ] && [ $rc -ne 77 ]; then
        for report in "$CASE_DIR"/{last-searched-output,vstackfs.err} "$DATA/vstackfs.log"; do
            [ -s "$report" ] || continue
            echo "---- the end of $report"
            tail -n 40 "$report"
        done
        keep_daemon_logs
    fi
    [ -n "${KEEP:-}" ] || rm -rf --one-file-system "$CASE_DIR"
    [ ! -d "$MNT" ] || rmdir "$MNT"
    exit $rc
}

[ -c /dev/fuse ] || skip "this machine has no /dev/fuse"
[ -x "$VSTACKFS" ] || fail "$VSTACKFS is not built; run make first"
[ ! -e "$CASE_DIR" ] || [ -z "$(our_mounts)" ] || fail "an earlier run is still mounted below $CASE_DIR"
rm -rf --one-file-system "$CASE_DIR"
mkdir -p "$CASE_DIR/compiler" "$MNT" "$WORK"
[ -z "$GCC" ] || ln -s "$GCC" "$CASE_DIR/compiler/gcc"
PATH=$CASE_DIR/compiler:$PATH
trap on_exit EXIT
trap 'echo "FAILED: terminated in ${BASH_SOURCE[0]}: $BASH_COMMAND" >&2; exit 143' TERM INT
export ASAN_OPTIONS="${ASAN_OPTIONS:-}:log_path=$CASE_DIR/sanitizer"
export UBSAN_OPTIONS="${UBSAN_OPTIONS:-}:log_path=$CASE_DIR/sanitizer"
export TSAN_OPTIONS="${TSAN_OPTIONS:-}:log_path=$CASE_DIR/sanitizer"

# ---- waiting -------------------------------------------------------------------------------------

# moment [N]: N hundredths of a second, without a process for it: cases poll thousands of times.
exec {NEVER}<> <(:)
moment() {
    local seconds
    printf -v seconds '0.%02d' "${1:-5}"
    read -r -t "$seconds" -u "$NEVER" || :
}

# timely COMMAND...: a check that a slow machine can fail. It runs only in `make test-timing`.
timely() {
    [ -z "${VS_TIMING:-}" ] || "$@"
}

# await SECONDS COMMAND...: poll until the command succeeds, less often as time passes; fail at the deadline.
# Fewer seconds than PATIENCE_S are a latency bound, which counts only in `make test-timing`.
await() {
    local deadline=$((SECONDS + $1)) pause=5
    [ -n "${VS_TIMING:-}" ] || [ "$1" -ge "$PATIENCE_S" ] || deadline=$((SECONDS + PATIENCE_S))
    shift
    until ("$@") >/dev/null 2>&1; do # a subshell: a check that fails here only means "not yet"
        [ $SECONDS -lt $deadline ] || fail "waited in vain for: $*"
        moment $pause
        pause=$((pause < 40 ? pause * 5 / 4 : 40))
    done
}

# The list is taken whole: `read` seeks after each line, and would miss one when another case unmounts meanwhile.
is_mounted() {
    local target
    while read -r _ _ _ _ target _; do [ "$target" != "$MNT" ] || return 0; done <<<"$(</proc/self/mountinfo)"
    return 1
}

is_stopped() { # PID
    [[ $(<"/proc/$1/stat") == *") T "* ]]
}

# send_signal SIGNAL PID: after kill -STOP the other threads run on until one of them has taken the signal.
send_signal() {
    kill "-$1" "$2"
    [ "$1" != STOP ] || await "$PATIENCE_S" is_stopped "$2"
}

# lose_disks DIR...: deletes the directories of running nodes, which may create a file in them meanwhile.
lose_disks() {
    ls -d "$@" >/dev/null
    await "$PATIENCE_S" rm -rf "$@"
}

# A process of which only the exit code is left counts as gone: init may take a second to fetch it.
process_gone() {
    local stat tasks
    { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 0
    tasks=("/proc/$1/task"/*)
    [[ $stat == *") Z "* ]] && [ ${#tasks[@]} -eq 1 ]
}

# gone_within SECONDS PID
gone_within() {
    local deadline=$((SECONDS + $1))
    until process_gone "$2"; do
        [ $SECONDS -lt $deadline ] || return 1
        moment
    done
}

# ---- the mount -----------------------------------------------------------------------------------

is_worker() {
    local name
    { read -r name <"/proc/$1/comm"; } 2>/dev/null && [ "$name" = vstackfs-worker ]
}

supervises_mnt() {
    local words
    mapfile -d '' words 2>/dev/null <"/proc/$1/cmdline" && has_word "$MNT" "${words[@]}" && ! is_worker "$1"
}

# The supervisor of $MNT: signals for the mount go to it, and SIGKILL leaves a dead mount. A mount that is not one of a
# cluster has written its id down.
vs_pid() {
    local pid=''
    [ ! -s "$DATA/lock" ] || read -r pid <"$DATA/lock" || : # no new line at its end
    ! supervises_mnt "$pid" || { echo "$pid"; return; }
    for pid in $(our_pids); do
        ! supervises_mnt "$pid" || { echo "$pid"; return; }
    done
    return 1
}

# vs_worker_pid [SUPERVISOR]: the process that answers the requests. It has the memory, threads and connections of the
# mount, and SIGSTOP makes the mount hang. A release without a supervisor is its own worker.
vs_worker_pid() {
    local supervisor=${1:-$(vs_pid)}
    pgrep -n -x -P "$supervisor" vstackfs-worker || echo "$supervisor"
}

# vs_mount [ARGUMENT...]: extra arguments go before --data.
vs_mount() {
    timeout "$PATIENCE_S" "$VSTACKFS" "$@" --data "$DATA" "$MNT" \
        >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" </dev/null ||
        fail "vstackfs $* --data $DATA $MNT: exit code $?: $(tail -n 3 "$CASE_DIR/vstackfs.err")"
    is_mounted || fail "vstackfs returned 0, and $MNT is not mounted"
    vs_pid >/dev/null || fail "vstackfs returned 0, and no process serves $MNT"
}

# The same in the foreground, so that its log can be read: $CASE_DIR/vstackfs.err.
vs_mount_foreground() {
    "$VSTACKFS" -f "$@" --data "$DATA" "$MNT" \
        >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" </dev/null &
    await "$PATIENCE_S" is_mounted
    await "$PATIENCE_S" stat "$MNT/inbox"
}

# vs_refused PATTERN ARGUMENT...: this start must fail with exit code 1 and one sentence like that.
vs_refused() {
    local pattern=$1 rc=0 said
    shift
    said=$(timeout "$PATIENCE_S" "$VSTACKFS" "$@" 2>&1 >/dev/null </dev/null) || rc=$?
    [ $rc -eq 1 ] || fail "vstackfs $*: exit code $rc, 1 was expected; said: $said"
    grep -Eqi -- "$pattern" <<<"$said" || fail "vstackfs $*: said '$said', expected $pattern"
}

vs_umount() {
    local pid
    pid=$(vs_pid)
    timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT" 2>>"$CASE_DIR/vstackfs.err" ||
        fail "vstackfs umount $MNT: exit code $?"
    ! is_mounted || fail "umount returned 0, and $MNT is still mounted"
    await "$PATIENCE_S" process_gone "$pid"
}

vs_kill9() {
    local pid worker
    pid=$(vs_pid)
    worker=$(vs_worker_pid "$pid")
    kill -KILL "$pid"
    await "$PATIENCE_S" process_gone "$pid"
    await "$PATIENCE_S" process_gone "$worker"
}

vs_remount() {
    vs_umount
    vs_mount "$@"
}

# vs ARGUMENT...: a command on this mount, its stderr kept.
vs() {
    timeout "$PATIENCE_S" "$VSTACKFS" "$@" 2>>"$CASE_DIR/vstackfs.err"
}

# control_command NAME: one without arguments, which must succeed.
control_command() {
    local control response
    exec {control}<>"$MNT/.vstack/control"
    echo "{\"command\":\"$1\"}" >&"$control" || : # The response has the error.
    response=$(cat <&"$control")
    exec {control}>&-
    jq -e .ok <<<"$response" >/dev/null || fail "$1: $response"
}

# await_releases: close() returns before the kernel's RELEASE. Only that completes an empty file, drops a write that has
# failed, and ends the state "open".
await_releases() {
    control_command wait-media
}

# run_workers: the mount and its cluster finish their background work now (fs/mount/report/run_workers.h). What a case checks next is a
# final state, whereas a poll can see the state from before the work.
run_workers() {
    control_command run-workers
}

# finally_is FILTER VALUE: the status has this value once the background work is done.
finally_is() {
    run_workers
    equal "$1" "$(vs_status "$1")" "$2"
}

# redundant_storage: the nodes of $MNT share a disk, which stands for a RAID, so originals may be deleted.
redundant_storage() {
    vs redundancy config redundant_storage=yes --mount "$MNT" >/dev/null
}

# last_moment FILE: salvage said so in FILE, and nothing is lost but what was on its way to the stores.
last_moment() {
    grep -q 'LOST: ' "$1" && ! grep 'LOST: ' "$1" | finds -v 'the newest record of the journal'
}

# reported COMMAND...: `status` tells a bad state by its exit code (3 and 4): that is a report, too.
reported() {
    local rc=0
    "$@" || rc=$?
    [ $rc -ne 3 ] && [ $rc -ne 4 ] || rc=0
    return $rc
}

# vs_status FILTER: a jq filter on status --json;  vs_info FILE FILTER: on info --json.
vs_status() {
    reported vs status --json --mount "$MNT" | jq -er "$1"
}

vs_info() {
    vs info "$1" --json | jq -er "$2"
}

vattr() {
    getfattr --absolute-names --only-values -n "user.vstack.$2" "$1"
}

# In a large library the field is absent while a survey counts the chunks.
no_chunk_is_lost() {
    await "$PATIENCE_S" status_is '.chunks_lost | type' number
    equal "chunks lost" "$(vs_status .chunks_lost)" 0
}

# status_is FILTER VALUE: for await.
status_is() {
    [ "$(vs_status "$1")" = "$2" ]
}

# advice_matches REGEX: for await. The advice depends on the last repair pass.
advice_matches() {
    vs_status .advice | finds -E -- "$1"
}

# ---- problems and their remedies -----------------------------------------------------------------

# problems_of CAUSE: the problems with this cause in the status of $MNT, or with STATUS_OF set, of that cluster.json.
problems_of() {
    local library_option=(--mount "$MNT")
    [ -z "${STATUS_OF:-}" ] || library_option=(--cluster "$STATUS_OF")
    reported vs status --json "${library_option[@]}" | jq -ec --arg cause "$1" '[.problems[] | select(.cause == $cause)]'
}
has_problem() {
    problems_of "$1" | jq -e 'length > 0 and all(.title and .consequence and (.remedies | length > 0))'
}
lacks_problem() {
    [ "$(problems_of "$1")" = '[]' ]
}

# remedy_of CAUSE REGEX: prints the command of the first remedy that matches.
remedy_of() {
    problems_of "$1" | jq -er --arg re "$2" 'first(.[].remedies[].command // empty | select(test($re)))'
}

# paste_remedy CAUSE REGEX: runs that command as printed, in a shell.
paste_remedy() {
    local command
    await "$PATIENCE_S" remedy_of "$@"
    command=$(remedy_of "$@")
    echo "\$ $command"
    PATH=$(dirname "$VSTACKFS"):$PATH timeout $((2 * PATIENCE_S)) bash -c "$command" </dev/null || fail "the remedy has failed: $command"
}

# confirm_remedy CAUSE REGEX: the same on a terminal, where the command asks first.
confirm_remedy() {
    local command
    command=$(remedy_of "$@")
    PATH=$(dirname "$VSTACKFS"):$PATH python3 "$ROOT/tests/e2e/terminal.py" 'see=[y/N]' $'key=y\n' -- bash -c "$command"
}

# cured_by CAUSE COMMAND...: the status lists the problem, and after the command, which does what the remedy says, it goes.
# tests/lint/manual.py requires one such test for each cause.
cured_by() {
    await "$PATIENCE_S" has_problem "$1"
    cured_now_by "$@"
}
cured_now_by() { # The caller has just seen the problem.
    "${@:2}"
    await "$PATIENCE_S" lacks_problem "$1"
}

# cured_by_pasting CAUSE REGEX: the same with the command of a remedy;  cured_at_once: it is gone when the command returns.
cured_by_pasting() {
    cured_by "$1" paste_remedy "$@"
}
cured_at_once() {
    await "$PATIENCE_S" has_problem "$1"
    paste_remedy "$@"
    lacks_problem "$1" || fail "the remedy has returned, and the status still has $(problems_of "$1")"
}

# For status_is: nothing moves any more, and the fullest and the emptiest store differ by 5 % at most.
# shellcheck disable=SC2034
EQUALLY_FULL='.repair.state == "idle" and .repair.chunks_to_move == 0 and
    ([.nodes[].fragment_bytes] | (max - min) / max <= 0.05)'

# An upload goes on without a node that is slow. Call this before a check that needs every fragment.
await_full_redundancy() {
    await "$PATIENCE_S" status_is .chunks_degraded 0
}

# reads_back WHEN: every file of $WORK has the same bytes on the mount.
reads_back() {
    local file
    for file in "$WORK"/*; do
        cmp "$file" "$MNT/${file##*/}" || fail "$1: ${file##*/}"
    done
}

# node_state n3: up, down, ... as status has it.
node_state() {
    vs_status ".nodes[] | select(.id == \"$1\") | .state"
}

node_is() {
    [ "$(node_state "$1")" = "$2" ]
}

# store_versions_are VERSION: both copies in store.id, on every node.
store_versions_are() {
    local file
    for file in "$DATA"/nodes/*/store.id; do
        [ "$(od -An -tu2 -j4 -N2 "$file" | xargs) $(od -An -tu2 -j4100 -N2 "$file" | xargs)" = "$1 $1" ] || return 1
    done
}

# ---- checks --------------------------------------------------------------------------------------

# same A B: both exist and have the same bytes.
same() {
    cmp -- "$1" "$2" || fail "$2 differs from $1"
}

# COMMAND | finds PATTERN, or finds PATTERN FILE...
# A bare `grep -q` ends at the first match, and COMMAND may fail since nobody reads on. The output is kept for the log.
finds() {
    if [ ! -p /proc/self/fd/0 ] || { [ $# -gt 1 ] && [ -e "${*: -1}" ]; }; then
        grep -q "$@" # A match counts even if one of the files is missing.
    else
        tee "$CASE_DIR/last-searched-output" | grep "$@" | cat >/dev/null # to a pipe it writes all matches, so it reads on
    fi
}

# sha256_of FILE: OpenSSL uses the instructions that processors have for it, and sha256sum does not.
sha256_of() {
    openssl dgst -sha256 -r <"$1" | cut -c 1-64
}

# equal WHAT GOT EXPECTED
equal() {
    [ "$2" = "$3" ] || fail "$1: got '$2', expected '$3'"
}

# at_most WHAT GOT LIMIT, at_least WHAT GOT LIMIT: numbers, also fractions.
at_most() {
    awk -v a="$2" -v b="$3" 'BEGIN { exit !(a == a + 0 && a <= b + 0) }' || fail "$1: $2, at most $3 allowed"
}
at_least() {
    awk -v a="$2" -v b="$3" 'BEGIN { exit !(a == a + 0 && a >= b + 0) }' || fail "$1: $2, at least $3 needed"
}

exists() {
    [ -e "$1" ] || [ -L "$1" ] || fail "$1 does not exist"
}

# published PATH: a file that was just closed in the inbox is at PATH in the library. The first lookup finds it, or has
# waited for it for INBOX_EXPECT_WAIT_MS (fs/mount/inbox/inbox.h); then the machine is slow, and the file comes later.
# An empty file needs await_releases first.
published() {
    local began_us=${EPOCHREALTIME/./}
    [ ! -e "$1" ] || return 0
    at_least "microseconds for which the lookup of $1 waited" $((${EPOCHREALTIME/./} - began_us)) 1000000
    timely fail "$1 was not published within a second"
    await "$PATIENCE_S" exists "$1"
}

absent() {
    if [ -e "$1" ] || [ -L "$1" ]; then
        fail "$1 exists"
    fi
}

# absent_in DIR NAME: a listing of DIR does not show it (lookup may still know it).
absent_in() {
    if find "$1" -mindepth 1 -maxdepth 1 -print0 | finds -zxF -- "$1/$2"; then
        fail "$1 lists $2"
    fi
}

# What it says on stderr goes to $CASE_DIR/said.
refute() {
    local exit_code=0
    "$@" 2>>"$CASE_DIR/said" || exit_code=$?
    case $exit_code in
    0) fail "succeeded, and should not: $*" ;;
    127) fail "no such command: $*" ;;
    134 | 135 | 139) fail "crashed with SIG$(kill -l $exit_code): $*" ;;
    esac
}

# expect_errno ENOENT open PATH r    one system call of tests/e2e/sys.py, and the errno it must give
expect_errno() {
    local want=$1 got
    shift
    got=$("$SYS" "$@" | sed -n '$p') || fail "sys.py $*"
    [ "$got" = "$want" ] || fail "$*: got $got, expected $want"
}

# A system call that must work.
call() {
    expect_errno OK "$@"
}

# For cases with a second user: a mount point which that user can reach.
need_nobody() {
    [ "$(id -u)" -eq 0 ] || skip "only root can act as another user"
    as_nobody test -x "$CASE_DIR" && return
    MNT=$(mktemp -d /tmp/vstack-e2e.XXXXXX)
    chmod 755 "$MNT"
}

# as_nobody COMMAND...: without any privilege.
as_nobody() {
    setpriv --reuid "$NOBODY" --regid "$NOBODY" --clear-groups -- "$@"
}

# fingerprint DIR [sha256sum]: a tree as text: path, type, mode, owner, size of files, mtime, target, and the hash of each file.
# Two trees that print the same are the same for anybody who looks.
fingerprint() {
    local hash=(xxh128sum -q)
    [ $# -eq 1 ] || hash=("$2")
    (
        cd "$1"
        # sizes of directories belong to the file system, the inbox to the mount
        find . -mindepth 1 -path ./inbox -prune -o -type d -printf '%p\t%y\t%m\t%U:%G\t%T@\n' \
            -o -printf '%p\t%y\t%m\t%U:%G\t%s\t%T@\t%l\n' | sort
        find . -path ./inbox -prune -o -type f -print0 | sort -z | xargs -0 -r "${hash[@]}" --
    )
}

# ---- material ------------------------------------------------------------------------------------

# data_on_small_disk: $DATA is a disk of 700 MB, where each of five stores has room for a file of 64 MiB.
data_on_small_disk() {
    need_root "it mounts a small disk image"
    truncate -s 700M "$CASE_DIR/disk.img"
    mkfs.ext4 -q "$CASE_DIR/disk.img" || skip "mkfs.ext4 does not work here"
    mkdir "$DATA"
    mount -o loop "$CASE_DIR/disk.img" "$DATA" 2>>"$CASE_DIR/said" || skip "no loop devices here"
    rmdir "$DATA/lost+found"
}

# make_bytes FILE SIZE: bytes that do not compress, less than 2 GiB.
make_bytes() {
    { [ "$2" -eq 0 ] || openssl rand "$2"; } | dd of="$1" bs=1M iflag=fullblock status=none
}

# make_package FILE: the Debian package of this tree. If VSTACK_DEB names one, it is copied instead of built.
make_package() {
    local package=${VSTACK_DEB:-}
    [ -n "$package" ] || package=$("$ROOT/packaging/deb.sh" "$CASE_DIR/package")
    cp "$package" "$1"
}

# make_released_package COMMIT FILE: it is built from the git history once.
make_released_package() {
    local cache=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-releases/$1 source=$CASE_DIR/release lock
    mkdir -p "$cache"
    exec {lock}>"$cache.package.lock"
    flock "$lock" # Another test may be building it.
    if ! compgen -G "$cache/vstack_*.deb" >/dev/null; then
        mkdir "$source"
        git -C "$ROOT" archive "$1" | tar -x -C "$source"
        # The compiler of that time cleared all of a union; see ZEROING in the Makefile.
        env -u CFLAGS -u WERROR CC="gcc -fzero-init-padding-bits=all" DEB_BUILD_OPTIONS=noopt "$source/packaging/deb.sh" "$cache" >"$CASE_DIR/release.log" 2>&1
    fi
    exec {lock}>&-
    cp "$cache"/vstack_*.deb "$2"
}

# make_film FILE COMMAND...: COMMAND FILE makes it, once on this machine; other checkouts and runs get a copy.
make_film() {
    local file=$1 kept
    shift
    kept=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/vstack-films/$({ declare -f encode_video; echo "$*"; } | sha256sum | cut -c 1-32)
    ! cp "$kept" "$file" 2>/dev/null || return 0
    "$@" "$file" >&2 || return 1
    { mkdir -p "${kept%/*}" && cp "$file" "$kept.$$" && mv "$kept.$$" "$kept"; } || rm -f "$kept.$$"
}

# make_video CONTAINER: the path of a sample of 20 to 60 MB with a keyframe at least every 3 MB;
# make_video CONTAINER small: one of some 100 KB. Made once per checkout, in build/videos.
make_video() {
    local container=$1 size=${2:-large} ext file
    case $container in mp4last | mp4frag) ext=mp4 ;; *) ext=$container ;; esac
    file=$VIDEOS/$container-$size.$ext
    if [ ! -e "$file" ]; then
        mkdir -p "$VIDEOS"
        exec {lock}>"$VIDEOS/.$container-$size.lock"
        flock "$lock"
        if [ ! -e "$file" ]; then
            make_film "$VIDEOS/.making-$container-$size.$ext" encode_video "$container" "$size" ||
                fail "ffmpeg cannot make $container $size"
            mv "$VIDEOS/.making-$container-$size.$ext" "$file"
        fi
        exec {lock}>&-
    fi
    echo "$file"
}

encode_video() {
    local container=$1 size=$2 out=$3 seconds=30 picture=1280x720 rate=12M
    local video=(-c:v libx264 -preset ultrafast -pix_fmt yuv420p) audio=(-c:a aac) format=()
    case $container in
    mp4 | mov) format=(-movflags +faststart) ;;
    mp4last | mkv | flv) ;;
    mp4frag) format=(-movflags +frag_keyframe+empty_moov) ;;
    3gp) audio=(-c:a aac -ar 44100) ;;
    webm)
        video=(-c:v libvpx -deadline realtime -cpu-used 8)
        audio=(-c:a libvorbis) picture=640x360 seconds=50
        ;;
    avi) audio=(-c:a libmp3lame) ;;
    ts) format=(-f mpegts) ;;
    mpg)
        video=(-c:v mpeg2video -maxrate 14M -bufsize 2M)
        audio=(-c:a mp2) format=(-f vob)
        ;;
    ogv)
        video=(-c:v libtheora) audio=(-c:a libvorbis) picture=640x360 seconds=10 rate=18M
        ;;
    wmv) video=(-c:v wmv2) audio=(-c:a wmav2) ;;
    *) fail "no such container: $container" ;;
    esac
    [ "$size" != small ] || { seconds=4 picture=320x180 rate=200k; }
    ffmpeg -nostdin -v error -y -f lavfi -i "testsrc2=size=$picture:rate=25:duration=$seconds" \
        -f lavfi -i "sine=frequency=440:duration=$seconds" -vf noise=alls=40:allf=t \
        "${video[@]}" -b:v "$rate" -g 48 "${audio[@]}" "${format[@]}" "$out"
}
