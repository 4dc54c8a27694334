#!/usr/bin/env bash
# The disks of vstack-node processes may sleep, as in sleeping_disks.sh. A node that does not respond is not mistaken for
# one whose disk spins up.
# alone: sfdisk in other cases calls sync(2), which sends a flush to every disk of the machine
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"
eval "cluster_$(declare -f at_exit)"
at_exit() {
    release_disks
    cluster_at_exit
}

cl_up --metas 1 --nodes 7
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" log_is_written
cl_down
move_nodes_to_disks
cl_up

check_browsing
# Nodes get their numbers in the order in which they register.
check_home_nodes "$(vs_status '[.nodes[:5][].id] | sort | join(" ")')"
check_spin_up

await "$PATIENCE_S" disks_are_idle
cl_signal STOP "$(vs_status '.nodes[0].id')"
began=$SECONDS
rename_twice
await "$PATIENCE_S" log_is_written
timely at_most "seconds until the log did without that home node" $((SECONDS - began)) 10
echo "the log did without a silent node after $((SECONDS - began)) s"
await "$PATIENCE_S" status_is '.nodes[0] | "\(.state) \(.idle)"' "down null"
