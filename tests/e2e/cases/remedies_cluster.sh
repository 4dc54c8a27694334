#!/usr/bin/env bash
# Problems of a cluster: each is produced, and goes when its remedy is followed. A command returns when the status shows its
# change, and the replicas log their elections. See also remedies.sh and verdict.sh.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

need_root "it freezes file systems on loop devices"
default_timeouts
DISK=$CASE_DIR/disk
eval "cluster_$(declare -f at_exit)"
at_exit() {
    local disk
    for disk in "$DISK" "$DATA"/metas/?; do ! mountpoint -q "$disk" || fsfreeze -u "$disk" 2>/dev/null; done
    cluster_at_exit
}
freeze_replicas() { for id; do fsfreeze -f "$DATA/metas/$id"; done; }
thaw_replicas() { for id; do fsfreeze -u "$DATA/metas/$id"; done; }
leader() { reported vs status --json --cluster "$DATA/cluster.json" | jq -er '.metas[] | select(.role == "leader") | .id'; }
followers() { seq 3 | grep -vx "$1"; }
both_show() { # NODE STATE, or "null" for none
    local filter="[.nodes[] | select(.id == \"$1\" and .state != \"gone\")][0].state | tostring"
    equal "$1 in the mount's status" "$(vs_status "$filter")" "$2"
    equal "$1 in the cluster's status" "$(reported vs status --json --cluster "$DATA/cluster.json" | jq -r "$filter")" "$2"
}

# Each replica, and the mount, gets a disk of its own.
VSTACK_MIN_TIMEOUT=$PATIENCE_S cl_daemons --metas 3
vs down --dir "$DATA"
for id in 1 2 3; do
    mv "$DATA/metas/$id" "$WORK/replica$id"
    small_disk "$DATA/metas/$id" 200M
    cp -a "$WORK/replica$id/." "$DATA/metas/$id"
done
small_disk "$DISK" 100M
cl_daemons
cl_mount "$MNT" --data "$DISK/data"
make_bytes "$WORK/video" $((3 * INLINE))
despite_timeouts cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" status_is .state ok

echo "== a command returns when both reports show its change"
mkdir "$WORK/disk6"
vs node add "$WORK/disk6" --mount "$MNT"
both_show n6 up
vs node drain n6 --mount "$MNT"
both_show n6 draining
vs node use n6 --mount "$MNT"
both_show n6 up
vs node drain n6 --wait --mount "$MNT"
vs node remove n6 --mount "$MNT"
both_show n6 null

echo "== the disk of the mount's data directory hangs"
fsfreeze -f "$DISK"
cured_by data_disk fsfreeze -u "$DISK"

echo "== a heartbeat is late"
# It is late only for the three seconds before it is down, so each attempt begins anew.
is_late_for_a_moment() {
    cl_signal STOP n2
    until STATUS_OF=$DATA/cluster.json has_problem node_silent; do
        ! STATUS_OF=$DATA/cluster.json has_problem node_down || { cl_signal CONT n2 && return 1; }
    done
}
await "$PATIENCE_S" is_late_for_a_moment
STATUS_OF=$DATA/cluster.json cured_now_by node_silent cl_signal CONT n2
await "$PATIENCE_S" status_is .state ok

echo "== a replica falls behind"
mapfile -t others < <(followers "$(leader)")
freeze_replicas "${others[0]}"
despite_timeouts mkdir -p "$MNT/folder"
cured_by replica_behind thaw_replicas "${others[0]}"

echo "== no election can finish"
await "$PATIENCE_S" status_is .state ok
old=$(leader)
mapfile -t others < <(followers "$old")
freeze_replicas "${others[@]}"
cl_kill9_metas "$old"
STATUS_OF=$DATA/cluster.json cured_by no_leader thaw_replicas "${others[@]}"
await "$PATIENCE_S" leader
new=$(leader)
# The other follower may learn of the new leader before it has missed the old one.
await "$PATIENCE_S" grep -q "replica $new: lost the leader, replica $old" "$DATA/log/meta-$new.log"
await "$PATIENCE_S" grep -q "replica $new: won the election" "$DATA/log/meta-$new.log"
cured_by_pasting replica_down 'vstackfs up'
await "$PATIENCE_S" grep -q "replica $old: replica [1-3] won the election -> following it" "$DATA/log/meta-$old.log"
