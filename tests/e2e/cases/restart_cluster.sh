#!/usr/bin/env bash
# A mount of an encrypted cluster outlives its worker. The key needs no file, and is in no command line, environment or
# log. A file that another mount has deleted stays readable, and that mount's later changes are seen.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../restart_lib.sh"
need_resend
OTHER=$CASE_DIR/other

(umask 077 && echo 'correct horse battery' >"$WORK/key")
cl_up --metas 1 --nodes 3 --encrypt --key-file "$WORK/key"
with_faults cl_remount -o commit=3600,alias=3600 --key-file "$WORK/key"
cl_mount "$OTHER" --key-file "$WORK/key"
rm "$WORK/key"
vs trash config days=0 --mount "$MNT" # Only an open descriptor keeps a deleted file.

make_bytes "$WORK/video" 300000
cp "$WORK/video" "$MNT/deleted"
echo first >"$MNT/changed"
await "$PATIENCE_S" cl_kernel_caches "$(vs_pid)" "$MNT/changed"
exec {deleted}<"$MNT/deleted"
rm "$OTHER/deleted"
kill_worker
vs restart "$MNT"
echo 'the second' >"$OTHER/changed"
size_is() { [ "$(stat -c %s "$1")" = "$2" ]; }
await "$PATIENCE_S" size_is "$MNT/changed" 11
vs gc --yes --mount "$OTHER"
cmp "$WORK/video" - <&$deleted
exec {deleted}<&-

restart_checks committed_writers_continue lost_bytes_are_errors restart_keeps_writers restart_keeps_deleted_files \
    changes_apply_once kills_under_load=3
for pid in $(our_pids); do
    refute grep -qaF 'correct horse' "/proc/$pid/cmdline" "/proc/$pid/environ"
done
refute grep -rqaF 'correct horse' "$DATA"
vs umount "$OTHER"
cl_down
