#!/usr/bin/env bash
# vstackfs top, inbox watch and wait --progress: in a terminal, which they leave as it was, and elsewhere.
. "$(dirname "$0")/../lib.sh"

terminal() { python3 "$ROOT/tests/e2e/terminal.py" "$@"; }
at_exit() {
    [ -z "${pid:-}" ] || kill -CONT "$pid"
    [ -z "${rest:-}" ] || exec {rest}>&-
}

# begin_upload NAME: copy the film into the inbox, and stop in its middle until finish_upload.
begin_upload() {
    rm -f "$WORK/rest"
    mkfifo "$WORK/rest"
    cat "$WORK/head" "$WORK/rest" >"$MNT/inbox/$1" &
    upload=$!
    exec {rest}>"$WORK/rest"
    await 20 has_bytes "$MNT/inbox/$1" 10000000
}
has_bytes() { [ "$(stat -c %s "$1")" -ge "$2" ]; }
finish_upload() {
    cat "$WORK/tail" >&$rest
    exec {rest}>&-
    rest=
    wait $upload
}

film=$(make_video mkv)
head -c 10000000 "$film" >"$WORK/head"
tail -c +10000001 "$film" >"$WORK/tail"
vs_mount
cp "$film" "$MNT/old.mkv"
vs_umount
mkdir "$CASE_DIR/aside"
mv "$DATA/nodes/n4" "$CASE_DIR/aside/"
vs_mount

name=$'new\e[2J.mkv'
begin_upload "$name"
has_percent() { vs inbox ls --mount "$MNT" | finds -E '^uploading +new.*: 2[0-9] % of '; }
await 20 has_percent # once the container's header was parsed
vs top --once --mount "$MNT" >"$WORK/top"
grep -Eq '^\[##-+\] +2[0-9] % .* inbox/new\\x1b\[2J.mkv$' "$WORK/top" || fail "top --once has no upload: $(cat "$WORK/top")"
grep -Eq '^n4 +down ' "$WORK/top" || fail "top --once has no store that is down: $(cat "$WORK/top")"
equal "top --json" "$(vs top --json --mount "$MNT" | jq -r '.uploads[0].size')" 10000000

# A terminal: drawn anew, in a window that gets narrow, until q or Ctrl-C.
terminal see=inbox/new 'see=n5 ' size=40x12 see=… key=q -- "$VSTACKFS" top --mount "$MNT" >"$WORK/said" || fail "top: exit code $?: $(cat "$WORK/said")"
terminal see=UPLOADED 'key=\x03' -- "$VSTACKFS" top --mount "$MNT" >"$WORK/said" || fail "top, Ctrl-C: exit code $?"
refute "$VSTACKFS" top --mount "$MNT" </dev/null >/dev/null

# A mount that hangs is no reason to hang.
pid=$(vs_worker_pid)
send_signal STOP "$pid"
terminal 'see=has not responded for' key=q -- "$VSTACKFS" top --mount "$MNT" >"$WORK/said" || fail "top of a mount that hangs: exit code $?"
kill -CONT "$pid"

# Both kinds of `inbox watch` and `wait` see the end of the upload.
terminal 'see=2' see=new make="$WORK/seen" -- "$VSTACKFS" inbox watch --until-empty --mount "$MNT" {rest}>&- >"$WORK/window" &
window=$!
"$VSTACKFS" inbox watch --until-empty --mount "$MNT" {rest}>&- >"$WORK/lines" &
lines=$!
"$VSTACKFS" wait --progress "$MNT/inbox/$name" {rest}>&- 2>"$WORK/progress" &
waits=$!
await 20 exists "$WORK/seen"
await 20 grep -q uploading "$WORK/lines"
await 20 grep -q '%' "$WORK/progress"
finish_upload
wait $window || fail "inbox watch in a terminal: exit code $?: $(cat "$WORK/window")"
wait $lines || fail "inbox watch: exit code $?: $(cat "$WORK/lines")"
wait $waits || fail "wait --progress: exit code $?: $(cat "$WORK/progress")"
grep -Eq '^published +new.* -> new' "$WORK/lines" || fail "inbox watch does not tell of the end: $(cat "$WORK/lines")"
grep -q 'published' "$WORK/window" || fail "the last lines do not stay in the window: $(cat "$WORK/window")"

# A name that waits has its reason.
cp "$WORK/head" "$MNT/inbox/half.part"
has_reason() { vs inbox ls --mount "$MNT" | finds 'half.part: has a temporary name'; }
await 20 has_reason
