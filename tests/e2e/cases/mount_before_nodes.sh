#!/usr/bin/env bash
# At boot, a mount may ask the nodes before they listen. If they are up when the metadata responds, it mounts.
. "$(dirname "$0")/../cluster_lib.sh"

mount_waits_for_metadata() {
    ss -Htnp state established "dport = :$meta_port" | finds '"vstackfs'
}

cl_daemons --metas 1
meta_port=$(jq -r '.metas[0].url | split(":")[2]' "$DATA/cluster.json")
cl_mount "$MNT"
vs_umount
mapfile -d '' node <"/proc/$(node_pid n1)/cmdline"
node[0]=$VSTACK_NODE
cl_kill9 n1 n2 n3 n4 n5

cl_signal_metas STOP 1
cl_mount "$MNT" &
mounting=$!
await "$PATIENCE_S" mount_waits_for_metadata
"${node[@]}" >"$WORK/node.out" 2>&1 &
n1=$!
await "$PATIENCE_S" grep -q ' ready on ' "$WORK/node.out"
send_signal STOP $n1 # Its first health report comes late.
cl_signal_metas CONT 1
moment 99
send_signal CONT $n1
wait $mounting
is_mounted || fail "$MNT is not mounted"
