#!/usr/bin/env bash
# Without a majority of the metadata replicas (frozen, or dead: their ports are closed) whoever asks is
# told within 5 s; folders that were listed before are listed at once; once the majority is back, everything
# works again by itself.
. "$(dirname "$0")/../cluster_lib.sh"

ANSWER_S=$((5 * ${LIMIT_FACTOR:-1})) # META_HTTP_DEADLINE_MS, and a moment on a busy machine

# fails_soon SECONDS COMMAND...: with EHOSTDOWN, and nothing listed.
fails_soon() {
    local limit=$1 began=$EPOCHREALTIME
    shift
    : >"$CASE_DIR/said"
    refute timeout "$PATIENCE_S" "$@" >"$CASE_DIR/listed"
    timely at_most "seconds until the error of $*" "$(awk -v a="$began" -v b="$EPOCHREALTIME" 'BEGIN { print b - a }')" "$limit"
    grep -q 'Host is down' "$CASE_DIR/said" || fail "$*: said '$(cat "$CASE_DIR/said")', not EHOSTDOWN"
    [ ! -s "$CASE_DIR/listed" ] || fail "$* listed $(cat "$CASE_DIR/listed")"
}

all_fail_soon() {
    fails_soon $((ANSWER_S + 1)) ls "$MNT/unseen"
    fails_soon $((ANSWER_S + 1)) stat "$MNT/unseen/2.srt"
    fails_soon $((ANSWER_S + 1)) cp "$WORK/film" "$MNT/inbox/new.bin"
    fails_soon $((ANSWER_S + 1)) head -c 1 "$MNT/film.bin"
    fails_soon 2 ls "$MNT/unseen" # by now it is known that nobody answers
}

# What the mount has seen is told again. The first answer may take a moment: nobody knows yet.
seen_is_there() {
    local began=$EPOCHREALTIME
    timeout "$PATIENCE_S" ls -l "$MNT/seen" >"$CASE_DIR/seen.again"
    timely at_most "seconds of a listing that was made before" \
        "$(awk -v a="$began" -v b="$EPOCHREALTIME" 'BEGIN { print b - a }')" $((3 * ${LIMIT_FACTOR:-1}))
    same "$CASE_DIR/seen" "$CASE_DIR/seen.again"
}

works_again() {
    local began=$EPOCHREALTIME
    await "$PATIENCE_S" ls "$MNT/unseen"
    timely at_most "seconds until a listing works again" \
        "$(awk -v a="$began" -v b="$EPOCHREALTIME" 'BEGIN { print b - a }')" $((3 * ${LIMIT_FACTOR:-1}))
    despite_timeouts same "$WORK/film" "$MNT/film.bin"
    despite_timeouts cp "$WORK/film" "$MNT/inbox/$1.bin"
    await "$PATIENCE_S" test -e "$MNT/$1.bin"
    despite_timeouts same "$WORK/film" "$MNT/$1.bin"
}

# The first response of a new mount's change feed drops what the mount has kept until then.
remount_and_list() {
    default_timeouts cl_remount
    await "$PATIENCE_S" cl_kernel_caches "$(vs_pid)" "$MNT/seen"
    ls -l "$MNT/seen" >"$CASE_DIR/seen"
}

make_bytes "$WORK/film" $((2 * CHUNK + 77))
cl_up --metas 3
mkdir "$MNT/seen" "$MNT/unseen"
for n in 1 2 3; do echo $n | tee "$MNT/seen/$n.srt" >"$MNT/unseen/$n.srt"; done
cp "$WORK/film" "$MNT/film.bin"
remount_and_list
exec {film}<"$MNT/film.bin"
head -c $((2 * CHUNK)) <&"$film" >"$CASE_DIR/read"

cl_signal_metas STOP 1 3
seen_is_there
all_fail_soon
seen_is_there
cl_reads_on "$film" "$WORK/film"
exec {film}<&-
cl_signal_metas CONT 1 3
works_again frozen

remount_and_list
cl_kill9_metas 2 3
seen_is_there
all_fail_soon
cl_daemons
works_again dead

# With a longer timeout a request outlasts the outage.
cl_remount
cl_signal_metas STOP 1 2 3
mkdir "$MNT/patient" &
sleep 6 # longer than META_HTTP_DEADLINE_MS
cl_signal_metas CONT 1 2 3
wait $! || fail "mkdir did not wait for VSTACK_MIN_TIMEOUT"
cl_down
