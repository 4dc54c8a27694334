# shellcheck shell=bash
# A local cluster for the end-to-end cases: vstackfs up, real vstack-node processes, a mount.
#
#   . "$(dirname "$0")/../cluster_lib.sh"
#   cl_up [ARGUMENT...]          starts or restarts the cluster of $DATA, mounted on $MNT
#   cl_daemons [ARGUMENT...]     the same without a mount
#   plain_http REASON            these two start it without TLS; otherwise curl has the owner's certificate
#   cl_mount DIR [ARGUMENT...]   one more mount of it; what that keeps is in DIR.data
#   cl_mount_pid DIR             its supervisor
#   cl_down                      ends it; fails when a process of it is left
#   cl_signal STOP n2 n4         a signal to these nodes;  cl_kill9 n1 n3  waits until they are gone
#   cl_empty n2                  removes everything that its store holds
#   node_pid n3   meta_pid 1     its process number, from cluster.json
#   cl_signal_metas STOP 1 2     cl_kill9_metas 3     the same for replicas of the metadata
#   cl_kill9_all                 everything at once, the mount too
#   cl_kill9_cycles ARGUMENT...  kill -9 of everything in the middle of uploads, again and again
#   cl_reads_on FD FILE          the rest of an open film (two chunks were read) plays, byte-exact
#   cl_is_down                   without metadata all else is EHOSTDOWN (timely: within DOWN_S)
#   cl_stored_as FILE SCHEME     waits until the file has this redundancy scheme
#   eventually_equal WHAT EXPECTED COMMAND...   waits until the command prints that
#
# On a slow machine a healthy node or replica may be reported as down for a moment, and the leader may change.
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

VSTACK_NODE=${VSTACK_NODE:-$BUILD/vstack-node}
VSTACK_META=${VSTACK_META:-$BUILD/vstack-meta}
for program in "$VSTACK_NODE" "$VSTACK_META"; do
    [ -x "$program" ] || fail "$program is not built; run make first"
done
# From the first question to the error, where no majority answers; a question has 10 s.
DOWN_S=$((15 * ${LIMIT_FACTOR:-1}))

UP_OPTIONS=()

# Only for cases that start daemons by hand or speak HTTP without curl; all others run with TLS, as users do.
plain_http() {
    [ -n "${1:-}" ] || fail "plain_http needs a reason"
    UP_OPTIONS=(--trust-local-users)
}

# A URL from cluster.json gets the certificate of the cluster's owner, and the host name that every member has.
curl() {
    local word words=() options=() owner=$DATA/tls/client-local
    for word in "$@"; do
        if [[ $word =~ ^https://127\.0\.0\.1:[0-9]+ ]] && grep -qsF "\"${BASH_REMATCH[0]}\"" "$DATA/cluster.json"; then
            word=${word/127.0.0.1/member.vstack}
            options=(--cacert "$owner/ca.crt" --cert "$owner/own.crt" --key "$owner/own.key" --noproxy '*' --connect-to ::127.0.0.1:)
        fi
        words+=("$word")
    done
    command curl "${options[@]}" "${words[@]}"
}

node_pid() {
    jq -er ".nodes[] | select(.id == \"$1\") | .pid" "$DATA/cluster.json"
}

meta_pid() {
    jq -er ".metas[] | select(.id == \"$1\") | .pid" "$DATA/cluster.json"
}

# Processes of nodes and replicas that this case started.
our_node_pids() {
    pids_of "$VSTACK_NODE" "$VSTACK_META"
}

# The end of a case: nodes run until the mount is gone, so that it can end, and then end, too.
at_exit() {
    local pid target
    # rc is that of on_exit
    [ "${rc:-0}" -eq 0 ] || tail -n 12 "$DATA"/log/meta-*.log "$DATA"/mounts/*/vstackfs.log 2>/dev/null
    for pid in $(our_node_pids); do kill -CONT "$pid"; done
    for target in $(our_mounts); do
        timeout "$PATIENCE_S" "$VSTACKFS" umount "$target" >/dev/null 2>>"$CASE_DIR/vstackfs.err" || force_umount "$target"
    done
    for pid in $(our_pids); do gone_within "$PATIENCE_S" "$pid"; done
    for pid in $(our_node_pids); do kill -KILL "$pid"; done
}

cl_up() {
    timeout $((2 * PATIENCE_S)) "$VSTACKFS" up --dir "$DATA" "${UP_OPTIONS[@]}" "$@" "$MNT" \
        >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" </dev/null ||
        fail "vstackfs up --dir $DATA $* $MNT: exit code $?: $(tail -n 3 "$CASE_DIR/vstackfs.err")"
    is_mounted || fail "vstackfs up returned 0, and $MNT is not mounted"
}

cl_daemons() {
    timeout $((2 * PATIENCE_S)) "$VSTACKFS" up --dir "$DATA" "${UP_OPTIONS[@]}" "$@" \
        >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" </dev/null ||
        fail "vstackfs up --dir $DATA $*: exit code $?: $(tail -n 3 "$CASE_DIR/vstackfs.err")"
}

cl_mount() {
    local dir=$1
    shift
    mkdir -p "$dir" 2>/dev/null || : # It fails on a killed mount, which the new one replaces.
    timeout "$PATIENCE_S" "$VSTACKFS" --cluster "$DATA/cluster.json" --data "$dir.data" "$@" "$dir" \
        >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" </dev/null ||
        fail "vstackfs --cluster $DATA/cluster.json $* $dir: exit code $?: $(tail -n 3 "$CASE_DIR/vstackfs.err")"
}

cl_mount_pid() {
    local pid
    for pid in $(our_pids); do
        [ "$(tr '\0' '\n' <"/proc/$pid/cmdline" | tail -n 1)" = "$1" ] && ! is_worker "$pid" && echo "$pid" && return
    done
    return 1
}

cl_down() {
    timeout $((4 * PATIENCE_S)) "$VSTACKFS" down --dir "$DATA" 2>>"$CASE_DIR/vstackfs.err" ||
        fail "vstackfs down: exit code $?: $(tail -n 3 "$CASE_DIR/vstackfs.err")"
    ! is_mounted || fail "down returned 0, and $MNT is still mounted"
    equal "processes left by down" "$(our_pids; our_node_pids)" ""
}

kill9_each() { # PID_OF ID...
    local pid_of=$1 id pid
    shift
    for id in "$@"; do
        pid=$("$pid_of" "$id")
        kill -KILL "$pid"
        await "$PATIENCE_S" process_gone "$pid"
    done
}

signal_each() { # PID_OF SIGNAL ID...
    local pid_of=$1 signal=$2 id
    shift 2
    for id in "$@"; do send_signal "$signal" "$("$pid_of" "$id")"; done
}

cl_signal() { signal_each node_pid "$@"; }
cl_kill9() { kill9_each node_pid "$@"; }
cl_signal_metas() { signal_each meta_pid "$@"; }
cl_kill9_metas() { kill9_each meta_pid "$@"; }

cl_kill9_all() {
    local pids pid
    pids="$(our_pids) $(our_node_pids)"
    for pid in $pids; do # a helper ends by itself when its mount is gone
        kill -KILL "$pid" 2>>"$CASE_DIR/said" || process_gone "$pid" || fail "$pid cannot be killed"
    done
    for pid in $pids; do await "$PATIENCE_S" process_gone "$pid"; done
}

# despite_timeouts COMMAND...: for a mount with default_timeouts, which takes a stall of the machine for an outage of the
# metadata. The command is repeated while it fails with EHOSTDOWN; any other failure ends the case.
despite_timeouts() {
    local deadline=$((SECONDS + PATIENCE_S)) errors
    until errors=$("$@" 2>&1); do
        timely fail "$*: $errors"
        [[ $errors == *'Host is down'* && $SECONDS -lt $deadline ]] || fail "$*: $errors"
        moment
    done
}

# With VS_TIMING the first output must be the expected one.
eventually_equal() {
    local what=$1 expected=$2 deadline=$((SECONDS + PATIENCE_S)) got
    shift 2
    until got=$("$@") && [ "$got" = "$expected" ]; do
        timely equal "$what" "$got" "$expected"
        [ $SECONDS -lt $deadline ] || fail "$what: got '$got', expected '$expected'"
        moment 20
    done
}

# An upload goes on without a node that seems to be down, and repair then completes its chunks.
cl_stored_as() {
    eventually_equal "stored_as of $1" "$2" vattr "$1" stored_as
}

# stat_without_mount PID PATH: the kernel answers while the mount's process is stopped. Not even SIGKILL ends a stat that
# waits for a directory's lock, or whose request the worker has read, so the worker continues before stat is awaited.
stat_without_mount() {
    local rc=0 worker answer
    worker=$(vs_worker_pid "$1")
    send_signal STOP "$worker"
    exec {answer}< <(stat -c %s "$2")
    read -r -t 0.5 -u "$answer" || rc=$?
    send_signal CONT "$worker"
    cat <&"$answer" >/dev/null
    exec {answer}<&-
    return $rc
}

# cl_kernel_caches PID PATH: for await. The kernel may cache only while the mount's change feed is up to date.
cl_kernel_caches() {
    stat "$2" >/dev/null && stat_without_mount "$@"
}

cl_reads_on() {
    cat <&"$1" >"$CASE_DIR/rest" || fail "an open film stopped playing"
    cmp "$CASE_DIR/rest" <(tail -c +$((2 * CHUNK + 1)) "$2") || fail "an open film played other bytes"
    rm "$CASE_DIR/rest"
}

# is_error COMMAND...: it fails with EHOSTDOWN within DOWN_S and prints nothing.
is_error() {
    local began=$SECONDS
    : >"$CASE_DIR/said"
    refute "$@" >"$CASE_DIR/listed"
    timely at_most "seconds until the error of $*" $((SECONDS - began)) "$DOWN_S"
    grep -q 'Host is down' "$CASE_DIR/said" || fail "$*: said '$(cat "$CASE_DIR/said")', not EHOSTDOWN"
    [ ! -s "$CASE_DIR/listed" ] || fail "$* listed $(cat "$CASE_DIR/listed")"
}

cl_is_down() {
    is_error ls "$MNT"
    is_error stat "$MNT/never-seen"
    is_error cp "$WORK/small.txt" "$MNT/new.txt"
    equal "state without metadata" "$(vs_status .state)" down
}

cl_empty() {
    local node
    for node in "$@"; do find "$DATA/nodes/$node" -mindepth 1 -delete; done
}

# cl_upload CYCLE FOLDER: until one fails; what cp acknowledged is in $WORK/acknowledged.*: names that end
# with the number of their content, $WORK/pool.N.
cl_upload() {
    local count=0 i name pool=("$WORK"/pool.*)
    while :; do
        i=$((count % ${#pool[@]}))
        name=$1-$(basename "$2")-$count.$i
        cp "$WORK/pool.$i" "$2/$name" 2>>"$CASE_DIR/said" || return 0
        echo "$name" >>"$WORK/acknowledged.$(basename "$2")"
        count=$((count + 1))
    done
}

# Of the names on its standard input each holds what cl_upload has put there.
cl_uploads_are_there() {
    local name
    while read -r name; do same "$WORK/pool.${name##*.}" "$MNT/$name"; done
}

# cl_kill9_cycles ARGUMENT...: a cluster started with these is killed in the middle of uploads, again and
# again: after up, what cp had acknowledged is there. It ends with the cluster down.
cl_kill9_cycles() {
    local cycles=${CLUSTER_KILL_CYCLES:-3} sizes=(5000 300000 $((CHUNK - 1)) $((2 * CHUNK + 100))) i cycle one two
    for i in "${!sizes[@]}"; do make_bytes "$WORK/pool.$i" "${sizes[i]}"; done
    touch "$WORK/acknowledged.inbox" "$WORK/acknowledged.mnt"
    cl_up "$@"
    for cycle in $(seq "$cycles"); do
        cl_upload "$cycle" "$MNT/inbox" &
        one=$!
        cl_upload "$cycle" "$MNT" &
        two=$!
        await "$PATIENCE_S" grep -q "^$cycle-" "$WORK/acknowledged.inbox"
        await "$PATIENCE_S" grep -q "^$cycle-" "$WORK/acknowledged.mnt"
        sleep "0.$RANDOM" # the moment of the kill, not a wait
        cl_kill9_all
        wait $one $two
        cl_up
        cl_uploads_are_there < <(cat "$WORK"/acknowledged.*)
    done
    cl_down
}

cl_metas_are() {
    [ "$(vs_status '[.metas[].state] | join(" ")')" = "$1" ]
}

# The replica that leads. During an election there is none, or the former leader still claims the role.
cl_leader() {
    local deadline=$((SECONDS + PATIENCE_S))
    until vs_status '[.metas[] | select(.role == "leader") | .id] | select(length == 1)[0]'; do
        [ $SECONDS -lt $deadline ] || fail "no replica leads"
        moment
    done
}

# cl_drill ARGUMENT...: a real drill whose reads all succeed; its report is $CASE_DIR/drill. Playback stalls
# (exit code 3) depend on the speed of the machine.
cl_drill() {
    local rc=0
    timeout "$PATIENCE_S" "$VSTACKFS" drill --real "$@" --mount "$MNT" >"$CASE_DIR/drill" 2>"$CASE_DIR/drill.err" || rc=$?
    cat "$CASE_DIR/drill" "$CASE_DIR/drill.err"
    timely equal "exit code of the drill" $rc 0
    [ $rc -eq 0 ] || { [ $rc -eq 3 ] && ! finds . "$CASE_DIR/drill.err"; } || fail "the drill exited with $rc"
}

cl_states_are() {
    [ "$(vs_status '[.nodes[].state] | join(" ")')" = "$1" ]
}

# cl_remount [ARGUMENT...]: nothing of what was read before comes from memory.
cl_remount() {
    local pid
    pid=$(vs_pid)
    timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
    await "$PATIENCE_S" process_gone "$pid"
    timeout "$PATIENCE_S" "$VSTACKFS" --cluster "$DATA/cluster.json" "$@" "$MNT" >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err"
}
