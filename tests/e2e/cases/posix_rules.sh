#!/usr/bin/env bash
# System calls answer as on ext4, as root and as ordinary users. What differs is in the table of
# docs/reference/POSIX.md, and nothing else is.
. "$(dirname "$0")/../lib.sh"
need_root "it becomes ordinary users"
need_nobody

rules=$ROOT/tests/e2e/posix
plain=$(mktemp -d /tmp/vstack-posix.XXXXXX) # where an ordinary user gets to
at_exit() {
    ! mountpoint -q "$plain" || umount "$plain"
    rmdir "$plain"
}
truncate -s 64M "$CASE_DIR/ext4"
mkfs.ext4 -q -b 4096 "$CASE_DIR/ext4" || skip "mkfs.ext4 does not work here"
mount -o loop "$CASE_DIR/ext4" "$plain" 2>>"$CASE_DIR/said" || skip "no loop devices here"
vs_mount
mkdir "$MNT/dir"
"$rules/run.py" "$plain" >"$WORK/plain" &
"$rules/run.py" "$MNT/dir" >"$WORK/mount"
wait $! || fail "run.py $plain"
"$rules/compare.py" "$WORK/plain" "$WORK/mount" "$ROOT/docs/reference/POSIX.md" || fail "a difference that docs/reference/POSIX.md does not have"

# A write through O_SYNC or O_DSYNC is durable when it returns, whoever said so.
cat >"$WORK/sync.py" <<'PY'
import os, signal, sys
folder, ready = sys.argv[1:]
for name, flags, how in (("sync", os.O_SYNC, 0), ("dsync", os.O_DSYNC, 0), ("rwf", 0, os.RWF_DSYNC)):
    fd = os.open(f"{folder}/{name}", os.O_WRONLY | os.O_CREAT | flags, 0o644)
    os.pwritev(fd, [b"durable"], 0, how)
os.close(os.open(ready, os.O_WRONLY | os.O_CREAT, 0o644))
signal.pause()
PY
python3 "$WORK/sync.py" "$MNT" "$WORK/ready" &
writer=$!
await "$PATIENCE_S" test -e "$WORK/ready"
vs_kill9
kill -KILL $writer
wait $writer || :
vs_mount
for name in sync dsync rwf; do
    equal "what $name wrote" "$(cat "$MNT/$name")" durable
done
