# shellcheck shell=bash
# Helpers for the cases of the fence. Source it after lib.sh or cluster_lib.sh.
. "$(dirname "${BASH_SOURCE[0]}")/recovery_lib.sh"

# node_data DIR...: a checksum of each data file of these nodes. It changes when a fragment is added or deleted.
node_data() {
    find "$@" -name 'sb-*.dat' -print0 | sort -z | xargs -0 sha256sum | grep .
}

# copy_frozen FROM TO PID...: copy a directory while these processes are stopped, like a snapshot of the system disk.
copy_frozen() {
    local from=$1 to=$2 pid
    shift 2
    for pid in "$@"; do send_signal STOP "$pid"; done
    cp -a "$from" "$to"
    for pid in "$@"; do send_signal CONT "$pid"; done
}

# swap_in COPY DIR: DIR becomes a copy of COPY. What it held is kept as $WORK/current.
swap_in() {
    rm -rf "$WORK/current"
    mv "$2" "$WORK/current"
    cp -a "$1" "$2"
}

# swap_back DIR
swap_back() {
    rm -r "$1"
    mv "$WORK/current" "$1"
}

# await_snapshot_time: let the time pass after which a mount writes a snapshot that no change calls for (META_COPY_REST_S).
# There is no event to wait for, because nothing must happen.
await_snapshot_time() {
    sleep 7
}

has_no_hold() {
    equal "deletion hold" "$(vs_status '.brake // "none"')" none
}
