#!/bin/bash
# Runs in the machine of machine_check_kernel (machine_lib.sh): the main job, a restart and crashes on the kernel of a
# Debian release. Prints "all is well" last.
set -eu
[[ $(uname -r) == "$SERIES".* ]] || { echo "the kernel is $(uname -r), not $SERIES"; exit 1; }
ln -s /proc/self/fd /dev/fd
mount -t sysfs sys /sys
modprobe -d /run/kernel fuse
SOURCE=$WORK CASE_DIR=/tmp/case
# shellcheck source=lib.sh
. "$SOURCE/tests/e2e/lib.sh"
# shellcheck source=restart_lib.sh
. "$SOURCE/tests/e2e/restart_lib.sh"
# shellcheck source=dead_mount_lib.sh
. "$SOURCE/tests/e2e/dead_mount_lib.sh"
cp "$SOURCE/faults.so" "$CASE_DIR"
cp "$SOURCE"/{video.mkv,bytes} "$WORK"

step() {
    echo "-- $SECONDS s: $*"
}
reads_back_uncached() {
    echo 1 >/proc/sys/vm/drop_caches
    reads_back "$1"
}

step "the main job on Linux $(uname -r)"
vs_mount
cp "$WORK"/{video.mkv,bytes} "$MNT/inbox"
await "$PATIENCE_S" test -e "$MNT/video.mkv" -a -e "$MNT/bytes"
reads_back_uncached "after the upload"
await "$PATIENCE_S" vs_info "$MNT/video.mkv" '.duration_ms > 0' # The sandbox of the parser works.
redundant_storage
vs safe "$MNT/video.mkv"

step "a cached listing, and a change that the kernel does not see"
mkdir "$MNT/shows"
for _ in 1 2; do equal "an empty directory" "$(ls "$MNT/shows")" ""; done
mkdir -p "$MNT/inbox/shows/new"
echo text >"$MNT/inbox/shows/new/note"
await "$PATIENCE_S" vs_info "$MNT/shows/new/note" .size
equal "after a publication" "$(ls "$MNT/shows")" new

step "a restart with open files"
restart_checks readers_survive_restart restart_keeps_writers

step "a crash of the worker"
supervisor=$(vs_pid)
if can_resend; then
    restart_checks readers_survive_crash committed_writers_continue lost_bytes_are_errors
    vs_umount
else
    kill -KILL "$(worker_pid)"
    await "$PATIENCE_S" process_gone "$supervisor"
    refute stat -f "$MNT"
    grep -q 'needs Linux 6.9' "$DATA/vstackfs.log"
fi

step "the next mount, without two disks"
rm -r "$DATA"/nodes/n[12]
vs_mount
reads_back_uncached "after the crash"
vs_umount

step "mounts that end during an invalidation"
supervisor_aborts_connection
mount -t fusectl fusectl /sys/fs/fuse/connections
guard_aborts_connection
next_mount_aborts_connection
step "all is well"
