#!/usr/bin/env bash
# The object store is away for so long that it counts as down. A copy that begins then waits for it, and what it stores is
# salvaged from the bucket alone. `status` and `umount` do not wait. The same through a storage node.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

is_asked() { [ "$(vs_status ".nodes[] | select(.id == \"$1\") | .in_flight")" -ge 3 ]; } # as many as the film has chunks
# copy_in_outage NODE NAME
copy_in_outage() {
    local copy
    s3_kill
    mkdir "$MNT/$2.d" # An idle store would notice it only after a minute.
    await "$PATIENCE_S" node_is "$1" down
    cp "$WORK/film" "$MNT/$2" &
    copy=$!
    has_begun() { process_gone "$copy" || is_asked "$1"; }
    await "$PATIENCE_S" has_begun "$1"
    s3_start
    wait $copy || fail "cp has not waited for the bucket"
    await "$PATIENCE_S" node_is "$1" up
}

s3_start
make_bytes "$WORK/film" $((2 * CHUNK + 4321))
s3_mount
copy_in_outage n1 film
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0

s3_kill
await "$PATIENCE_S" node_is n1 down
mkdir "$MNT/not in the bucket"
vs_umount
s3_start
rm -rf "${DATA:?}"/*
vs salvage --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/meta" >"$CASE_DIR/said"
vs_mount
same "$WORK/film" "$MNT/film"
vs_umount

# ---- a cluster of a disk and a bucket needs both for a new film ----------------------------------

rm -rf "$DATA"
cl_up --metas 1 --nodes 1
vs node add "s3://films/$PREFIX-2" --endpoint "$ENDPOINT" --credentials "$KEYS" --cluster "$DATA/cluster.json"
await "$PATIENCE_S" cl_states_are "up up"
copy_in_outage n2 film
equal "the form" "$(vattr "$MNT/film" stored_as)" replicate:2
cl_kill9 n1
cl_remount
same "$WORK/film" "$MNT/film"
cl_up
await "$PATIENCE_S" mkdir "$MNT/writable" # If only n1 has the metadata snapshot, the mount is read-only until it sees n1.
s3_kill
mkdir "$MNT/not in the bucket"
cl_down
