#!/usr/bin/env bash
# Rounds of creating and deleting files leave the number of keys in both databases flat, in an embedded
# mount and in a cluster with a replica that is down for a round. ROUNDS=100 FILES=200: for longer.
. "$(dirname "$0")/../cluster_lib.sh"

ROUNDS=${ROUNDS:-2} FILES=${FILES:-10}

keys() { # META_DIR JQ_FILTER
    "$ROOT/tests/e2e/kv_keys.py" "$1" | jq -er "$2"
}

# Journal slots (s) are a ring, and the records of the metadata log on the nodes (registers, r) end with the
# next snapshot. So this restarts the mount, which makes one, and then allows for that snapshot and its log.
is_flat() { # META_DIR
    at_most "registers in $1" "$(keys "$1" '.acceptor | (.r // 0) + (.q // 0)')" $((kept_registers + 12))
    at_most "ranges in $1" "$(keys "$1" '.acceptor.d')" 12
    at_most "names in $1" "$(keys "$1" '.namespace | del(.T, .P, .L) | add')" 30
}

churn() {
    local i
    for ((i = 0; i < FILES; i++)); do cp "$WORK/video" "$MNT/video$i.bin"; done
    cp "$WORK/video" "$MNT/video0.bin"
    # A file without a name is never committed, so its session is aborted.
    exec 7>"$MNT/unnamed.bin"
    rm "$MNT/unnamed.bin"
    cat "$WORK/long" >&7
    exec 7>&-
    rm "$MNT"/video*.bin
}

make_bytes "$WORK/video" $((INLINE + 1000))
make_bytes "$WORK/long" $((CHUNK + 1000))
kept_registers=3 # two chunks and a segment

vs_mount
cp "$WORK/long" "$MNT/kept.bin"
for ((round = 0; round < ROUNDS; round++)); do
    churn
    vs_remount
    touch "$MNT" # A change starts the snapshot at once.
    await "$PATIENCE_S" is_flat "$DATA/meta"
done
same "$WORK/long" "$MNT/kept.bin"
vs fsck "$MNT" >"$CASE_DIR/said"
vs_umount

DATA=$CASE_DIR/cluster
cl_up
cp "$WORK/long" "$MNT/kept.bin"
for ((round = 1; round < ROUNDS; round++)); do
    cp "$WORK/long" "$MNT/video-old.bin"
    cl_kill9_metas $((round % 3 + 1))
    churn
    cl_down
    cl_up
    touch "$MNT"
    for id in 1 2 3; do await "$PATIENCE_S" is_flat "$DATA/metas/$id"; done
done
same "$WORK/long" "$MNT/kept.bin"
cl_down
