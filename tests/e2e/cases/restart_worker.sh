#!/usr/bin/env bash
# The mount outlives its worker: readers see no error after kill -9 or `vstackfs restart`; a writer continues correctly
# or gets EIO; a resent change of a name is applied once. tests/e2e/restart.py has the checks.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restart_lib.sh"
need_resend

with_faults vs_mount -o commit=3600,alias=3600
vs trash config days=0 --mount "$MNT" # Only an open descriptor keeps a deleted file.
supervisor=$(vs_pid)
equal "worker_pid" "$(vs_status .worker_pid)" "$(vs_worker_pid)"
restart_checks readers_survive_crash readers_survive_restart committed_writers_continue lost_bytes_are_errors \
    restart_keeps_writers restart_keeps_deleted_files aliases_stay watchers_get_events changes_apply_once \
    kills_under_load=5 restarts_under_load=3

# A report that is half read continues across two restarts.
exec {metrics}<"$MNT/.vstack/metrics"
size=$(stat -L -c %s "/dev/fd/$metrics")
dd bs=100 count=1 status=none <&$metrics >"$WORK/metrics"
vs restart "$MNT"
vs restart "$MNT"
dd iflag=nocache count=0 status=none <&$metrics
cat <&$metrics >>"$WORK/metrics"
exec {metrics}<&-
equal "bytes of the metrics" "$(wc -c <"$WORK/metrics")" "$size"
python3 "$ROOT/tests/e2e/metrics_text.py" <"$WORK/metrics" >/dev/null

equal "the supervisor" "$(vs_pid)" "$supervisor"
grep -q 'the worker was killed -> restarting it' "$DATA/vstackfs.log"
vs fsck "$MNT"
vs_umount
