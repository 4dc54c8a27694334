#!/usr/bin/env bash
# Somebody who is not root mounts a store in the own home, copies a film in, plays it, unmounts. Others see it if the
# mount and /etc/fuse.conf say so, as owner and mode allow. Users, /etc and /dev are the case's own, and /dev/fuse is open
# to all there, as on any Debian.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/machine_root.sh"
need_root "it has users of its own"

cp "$(make_video mkv small)" "$WORK/film.mkv"
cp "$ROOT/tests/e2e/user_mounts.sh" "$WORK"
export WORK VSTACKFS PATIENCE_S
export -f make_root mount_programs
mkdir "$CASE_DIR/root"
# Its mounts and processes end with it.
# shellcheck disable=SC2016  # for the shell inside
unshare --mount --pid --fork --kill-child bash -euc '
    mount -t tmpfs root "$CASE_DIR/root"
    cd "$CASE_DIR/root"
    make_root
    mount_programs
    mknod -m 666 dev/null c 1 3
    mknod -m 600 dev/fuse c 10 229
    exec chroot . bash "$WORK/user_mounts.sh"' 2>&1 | tee "$WORK/said"
[ "$(tail -n 1 "$WORK/said")" = "all is well" ] || fail "it ended early"
