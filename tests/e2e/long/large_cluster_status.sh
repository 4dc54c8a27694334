#!/usr/bin/env bash
# The reports of a large cluster come from the sums: also on replicas that have joined, and after each replica has
# missed an upload. CHUNKS sets the size.
# limit: 3600
. "$(dirname "$0")/../handmade_lib.sh"

CHUNKS=${CHUNKS:-17000}
NODES=(n1 n2 n3 n4 n5 n6) DISKS=()
for name in "${NODES[@]}"; do
    mkdir "$CASE_DIR/$name"
    DISKS+=(--disk "$CASE_DIR/$name")
done
vs_mount "${DISKS[@]}"
vs_umount
"$BUILD/bench/scale_library" "$DATA" "$CHUNKS" 1024
mv "$DATA/meta" "$CASE_DIR/meta-1"

for name in meta-{1,2,3} "${NODES[@]}"; do hm_url "$name"; done
ask() { curl -sS -m "$PATIENCE_S" "${URL[meta-1]}$1" | jq -er "$2"; }
"$BUILD/vstack-meta" --trust-local-users --id 1 --listen "${URL[meta-1]#*//}" --data "$CASE_DIR/meta-1" >"$LOG/meta-1.ready" 2>>"$LOG/meta-1.log" &
PID[meta-1]=$!
hm_ready meta-1
CLUSTER=$(ask /health .cluster)
hm_stop meta-1

# The fragments have no payload, so nothing may be read, scrubbed or repaired.
PEERS=$(hm_peers 1 2 3) METAS=$(hm_metas 1 2 3) META_FLAGS=(--repair-after 1000000)
hm_meta 1 --peers "$PEERS"
hm_ready meta-1
for n in 2 3; do hm_meta $n --join --peers "$PEERS"; done
hm_ready meta-2 meta-3
for name in "${NODES[@]}"; do hm_node "$name" --scrub-rate 0; done
hm_ready "${NODES[@]}"
await "$PATIENCE_S" ask /nodes/all 'all(.nodes[]; .heard)'
hm_write_file "1 2 3" "${NODES[*]}"
hm_mount
holds() { [ "$(vs_status "$1")" = true ]; }
await "$PATIENCE_S" holds ".state == \"ok\" and .chunks >= $CHUNKS"

make_bytes "$WORK/video" $((2 * CHUNK))
for n in 1 2 3; do
    hm_kill9 meta-$n
    cp "$WORK/video" "$MNT/video$n"
    hm_meta $n --peers "$PEERS"
    hm_ready meta-$n
    eventually_equal "replicas" "1 up 2 up 3 up" hm_replicas --mount "$MNT"
done
# The report has no `chunks` while the mount is counting them.
await 3000 holds ".state == \"ok\" and .repair.tolerates != null and .chunks >= $((CHUNKS + 6))"

hm_kill9 n1
await "$PATIENCE_S" holds ".cause == \"node_down\" and .chunks_lost == 0 and .chunks_degraded > $CHUNKS / 2"
