# shellcheck shell=bash
# A local cluster whose daemons claim to be on several machines (VSTACK_MACHINE).
#
#   . "$(dirname "$0")/../machines_lib.sh"
#   machine_off MEMBER...        kills these nodes (n1) and replicas (1)
#   machine_on NAME              starts every daemon that is not running, on this machine
#   machine_is NAME MEMBER...    both
#   verdict_is 'STATE CAUSE MACHINES/OF'    waits until the mount and the replicas both say so
#   videos_add FIRST LAST        stores small videos of one chunk;  videos_play  reads all from the nodes
#   videos_are SCHEME            waits until all have this scheme
. "$(dirname "${BASH_SOURCE[0]}")/cluster_lib.sh"

machine_off() {
    local member
    for member in "$@"; do
        if [[ $member == n* ]]; then cl_kill9 "$member"; else cl_kill9_metas "$member"; fi
    done
}

machine_on() {
    VSTACK_MACHINE=$1 cl_daemons
}

machine_is() {
    machine_off "${@:2}"
    machine_on "$1"
}

cluster_status() { # FILTER
    { vs status --json --cluster "$DATA/cluster.json" || :; } | jq -r "$1"
}

both_report() { # FILTER EXPECTED
    [ "$(cluster_status "$1")" = "$2" ] && status_is "$1" "$2"
}

verdict_is() {
    await "$PATIENCE_S" both_report '"\(.state) \(.cause) \(.tolerates.machines)/\(.tolerates.of_machines)"' "$1"
}

videos_add() {
    local n
    for n in $(seq "$1" "$2"); do
        make_bytes "$WORK/video$n" $((300000 + n))
        cp "$WORK/video$n" "$MNT/video$n"
    done
}

videos_play() {
    local video
    cl_remount
    for video in "$WORK"/video*; do same "$video" "$MNT/${video##*/}"; done
}

has_scheme() { # FILE SCHEME
    [ "$(vattr "$1" stored_as)" = "$2" ]
}

videos_are() {
    local video
    for video in "$WORK"/video*; do await "$PATIENCE_S" has_scheme "$MNT/${video##*/}" "$1"; done
}
