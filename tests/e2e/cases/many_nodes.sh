#!/usr/bin/env bash
# A mount with more than 64 nodes writes to, reads from, repairs and frees those with high numbers.
# MANY_NODES sets their number, from 70 to 1,024.
. "$(dirname "$0")/../lib.sh"

nodes=${MANY_NODES:-70}
disks=()
for n in $(seq "$nodes"); do
    mkdir -p "$WORK/disks/$n"
    disks+=(--disk "$WORK/disks/$n")
done

high_bytes() {
    vs_status '[.nodes[64:][].fragment_bytes] | add'
}

high_nodes_have_data() {
    [ "$(high_bytes)" -gt 0 ]
}

all_read_back() {
    local file
    for file in "$MNT"/*.bin; do same "$WORK/file" "$file"; done
}

vs_mount "${disks[@]:0:2*69}" # A command line has no room for all disks of a large library.
for n in $(seq 70 "$nodes"); do vs node add "$WORK/disks/$n" --mount "$MNT" >/dev/null; done
equal "nodes" "$(vs_status '.nodes | length')" "$nodes"

# The chance that 60 files avoid 6 of 70 nodes is below 10^-11.
make_bytes "$WORK/file" 100000
for n in $(seq 60); do cp "$WORK/file" "$MNT/$n.bin"; done
await "$PATIENCE_S" high_nodes_have_data
await_full_redundancy
at_least "free blocks" "$(stat -f -c %a "$MNT")" 1

# The fullest of the high nodes loses its disk.
lost=$(vs_status '.nodes[64:] | max_by(.fragment_bytes) | .id')
vs_umount
rm -r "$WORK/disks/${lost#n}"
vs_mount --repair-after 1
await "$PATIENCE_S" node_is "$lost" down
all_read_back
await "$PATIENCE_S" status_is '.repair.chunks_healed > 0 and .chunks_degraded == 0' true
all_read_back

vs trash config days=0 --mount "$MNT"
rm "$MNT"/*.bin
await "$PATIENCE_S" status_is '[.nodes[64:][].fragment_bytes] | add' 0
vs_umount
