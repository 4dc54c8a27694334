#!/usr/bin/env bash
# A node of a cluster is gone for ever: the leader of the metadata replicas makes what it held again on
# the others, also when the leader is killed on the way; then any two nodes may go again.
. "$(dirname "$0")/../cluster_lib.sh"

make_bytes "$WORK/noise.bin" $((9 * CHUNK + 4321))
cp "$(make_video mkv)" "$WORK/film.mkv"

cl_up --nodes 6 --repair-after 2
cp "$WORK"/* "$MNT/inbox/"
for name in film.mkv noise.bin; do published "$MNT/$name"; done
await 60 status_is '"\(.repair.state) \(.chunks_degraded)"' "idle 0"
timely equal "repairs while no node was slow" "$(vs_status .repair.chunks_healed)" 0

# The node is killed, and its disk is gone.
cl_kill9 n2
mv "$DATA/nodes/n2" "$CASE_DIR/n2"
first=$(cl_leader)
cl_kill9_metas "$first"
reads_back "while it is repaired"
await 90 status_is '"\(.nodes[] | select(.id == "n2") | .state) \(.chunks_degraded)"' "down 0"
refute test "$(cl_leader)" = "$first"

# Two more may go, and every film still plays.
cl_kill9 n1 n5
cl_remount
reads_back "three of six nodes gone, one after the other"
eventually_equal "lost chunks" 0 vs_status .chunks_lost

# They come back, the lost one, too: nothing is refilled, and what it no longer holds goes.
mv "$CASE_DIR/n2" "$DATA/nodes/n2"
cl_up --repair-after 2
await 90 status_is '"\(.state) \(.chunks_degraded)"' "ok 0"
reads_back "all are back"
