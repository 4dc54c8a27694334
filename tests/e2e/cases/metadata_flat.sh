#!/usr/bin/env bash
# Rounds of creating and deleting files leave the number of keys in both databases flat, in an embedded
# mount and in a cluster with a replica that is down for a round. ROUNDS=100 FILES=200: for longer.
. "$(dirname "$0")/../cluster_lib.sh"
no_trash "it counts the keys that deletions free"

ROUNDS=${ROUNDS:-1} FILES=${FILES:-15}

# Left out are the journal's slots, which are a ring, the tables that grow with starts and elections (T, P, t, u),
# and the open sessions (S, Q) of the metadata log on the nodes, which end with its next snapshot.
is_flat() { # META_DIR
    "$ROOT/tests/e2e/kv_keys.py" "$1" >"$WORK/keys"
    # kept.bin has two chunks and a segment, and a snapshot has one of each.
    at_most "registers" "$(jq '.acceptor | (.r // 0) + (.q // 0)' "$WORK/keys")" 8
    at_most "ranges" "$(jq '.acceptor.d - (.namespace.Q // 0)' "$WORK/keys")" 12
    at_most "keys of the namespace" "$(jq '.namespace | del(.T, .P, .t, .u, .S, .Q) | add' "$WORK/keys")" 30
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

await_flat() { # META_DIR
    (await "$PATIENCE_S" is_flat "$1") || fail "the keys of $1: $(cat "$WORK/keys")"
}

make_bytes "$WORK/video" $((INLINE + 1000))
make_bytes "$WORK/long" $((CHUNK + 1000))

vs_mount
cp "$WORK/long" "$MNT/kept.bin"
for ((round = 0; round < ROUNDS; round++)); do
    churn
    await_flat "$DATA/meta"
done
vs_remount
churn
await_flat "$DATA/meta"
same "$WORK/long" "$MNT/kept.bin"
vs fsck "$MNT" >"$CASE_DIR/said"
vs_umount

DATA=$CASE_DIR/cluster
cl_up
cp "$WORK/long" "$MNT/kept.bin"
for ((round = 0; round < ROUNDS; round++)); do
    cp "$WORK/long" "$MNT/video-old.bin"
    cl_kill9_metas $((round % 3 + 1))
    churn
    cl_down
    cl_up
    for id in 1 2 3; do await_flat "$DATA/metas/$id"; done
done
same "$WORK/long" "$MNT/kept.bin"
cl_down
