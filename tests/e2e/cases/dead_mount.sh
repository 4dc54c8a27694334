#!/usr/bin/env bash
# However a mount ends, calls on it fail instead of hanging, and the next mount replaces it. A mount that only does not
# respond is left alone.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restart_lib.sh"
. "$(dirname "$0")/../dead_mount_lib.sh"
need_root "it copies a descriptor of the worker"

supervisor_aborts_connection
guard_aborts_connection
next_mount_aborts_connection

echo "-- a frozen mount is not replaced"
vs_mount
worker=$(vs_worker_pid)
send_signal STOP "$worker"
default_timeouts vs_refused 'is mounted already, and does not respond' --data "$DATA" "$MNT"
send_signal CONT "$worker"
equal "the worker that serves" "$(worker_pid)" "$worker"
