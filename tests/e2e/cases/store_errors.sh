#!/usr/bin/env bash
# A disk that fails a write or a sync takes its store down, not the mount; nothing is acknowledged that
# rests on it. What it failed is never asked again: a second sync would lie. The store is reopened instead.
. "$(dirname "$0")/../lib.sh"
need_root "it attaches strace to the mount"
command -v strace >/dev/null || skip "strace is not installed"

make_bytes "$WORK/film" $((6 * CHUNK))
vs_mount
cp "$WORK/film" "$MNT/before.mkv"

has_steady_children() {
    local before
    before=$(cat "/proc/$1/task"/*/children)
    sleep 0.5
    [ "$before" = "$(cat "/proc/$1/task"/*/children)" ]
}
is_traced() {
    ! grep -qs '^TracerPid:[^0-9]*0$' "/proc/$1/task"/*/status
}

# inject STORE CALL: that call of that store's files fails with EIO from now on.
inject() {
    local files=() worker f
    worker=$(vs_worker_pid)
    mv "$DATA/nodes/$1" "$CASE_DIR/" # so that it stays down until the case moves it back
    while IFS= read -r f; do files+=(-P "$f"); done < <(find "$CASE_DIR/$1" -name 'sb-*.dat')
    await "$PATIENCE_S" has_steady_children "$worker" # A tracer that arrives while a child starts can stop both.
    strace -qq -f -b execve -o "$CASE_DIR/strace.log" -p "$worker" "${files[@]}" -e trace="$2" -e inject="$2":error=EIO &
    tracer=$!
    await 20 is_traced "$worker"
}
release() {
    kill -TERM "$tracer"
    wait "$tracer" || echo "strace ended"
    tracer=
}

at_exit() { # a mount that is being traced does not end
    [ -z "$tracer" ] || ! kill -TERM "$tracer" 2>>"$CASE_DIR/said" || wait "$tracer" || echo "strace ended"
}
tracer=

inject n2 fdatasync
cp "$WORK/film" "$MNT/sync.mkv" # four stores are left
same "$WORK/film" "$MNT/sync.mkv"
release
grep -q 'EIO.*INJECTED' "$CASE_DIR/strace.log" || fail "nothing was injected: this case tests nothing"
equal "failed syncs asked again" "$(grep -c INJECTED "$CASE_DIR/strace.log")" 1
await "$PATIENCE_S" node_is n2 down
equal "stored_as" "$(vattr "$MNT/sync.mkv" stored_as)" rs:2+2
inject n4 pwritev
cp "$WORK/film" "$MNT/write.mkv"
release
await "$PATIENCE_S" node_is n4 down
equal "stored_as" "$(vattr "$MNT/write.mkv" stored_as)" replicate:3
# Both are reopened without a remount, and nothing is missing: even without two others.
mv "$CASE_DIR"/n{2,4} "$DATA/nodes/"
await 10 status_is '[.nodes[].state] | unique | join(" ")' up
for f in before sync write; do same "$WORK/film" "$MNT/$f.mkv"; done
vs_umount
rm -rf "$DATA/nodes/n1" "$DATA/nodes/n3"
vs_mount
for f in before sync write; do same "$WORK/film" "$MNT/$f.mkv"; done
