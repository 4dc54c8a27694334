#!/usr/bin/env bash
# Nobody waits for a listing of the bucket, or pays for one, to see how the films are. The checks that people ask for do
# list it, and reports know from then on what these have found.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

faults() { curl -sf -d "$1" "$ENDPOINT/-/faults"; }
listings() { curl -sf "$ENDPOINT/-/counts" | jq '.LIST // 0'; }
is_listed() { status_is '[.nodes[] | select(.unlisted or .state != "up")] | length' 0; }
# reports STATE: all that tells how a film is.
reports() {
    equal "the state of the film" "$(vattr "$MNT/film" state)" "$1"
    equal "info" "$(vs_info "$MNT/film" .state)" "$1"
    equal "status" "$(vs_status .state)" "${1/stored/ok}"
    getfattr -n user.vstack.placement "$MNT/film" >"$WORK/said" 2>&1
    finds '^vstack_mount_chunks' "$MNT/.vstack/metrics"
}
# listings_for STATE ROUNDS: how many listings there are during so many rounds of reports.
listings_for() {
    local before
    before=$(listings)
    for _ in $(seq "$2"); do reports "$1"; done
    echo $(($(listings) - before))
}
lists_nothing() { [ "$(listings_for "$1" 1)" = 0 ]; }
lists_little() { at_most "listings during reports" "$(listings_for "$1" 5)" 8; }
# costs_no_listing STATE: each round would need 7. The repair and an audit may list meanwhile, since the mount is new.
costs_no_listing() {
    reports "$1"
    timely lists_little "$1"
    await "$PATIENCE_S" lists_nothing "$1"
}
lose_a_chunk() { rm "$(find "$CASE_DIR/s3/films" -name "$1%2F*" -size +4000k | sed -n 1p)"; }

S3_ENDPOINT='' s3_start
make_bytes "$WORK/film" $((2 * CHUNK + 4321))
s3_mount
cp "$WORK/film" "$MNT/film"
vs_umount

# ---- until the first listing has ended, the bucket is believed to have everything -----------------

faults '{"hang_list": true}'
vs_mount
await "$PATIENCE_S" node_is n1 up
equal "what status says of the bucket" "$(vs_status '.nodes[0].unlisted')" true
reports stored
cp "$WORK/film" "$MNT/inbox/film" # It is there already.
same "$WORK/film" "$MNT/film"
faults '{}'
vs_remount

# ---- afterwards reports are made from memory ------------------------------------------------------

await "$PATIENCE_S" is_listed
costs_no_listing stored
has_one_film() { [ "$(find "$CASE_DIR/s3/films" -size +4000k | wc -l)" = 2 ]; }
await "$PATIENCE_S" has_one_film
vs_remount
await "$PATIENCE_S" is_listed
lose_a_chunk "$PREFIX"
refute vs safe "$MNT/film" >"$WORK/said"
finds 'cannot be read' "$WORK/said"
refute vs fsck "$MNT" >"$WORK/said"
finds film "$WORK/said"
costs_no_listing lost
vs_umount

# ---- the same through a storage node --------------------------------------------------------------

rm -rf "$DATA"
cl_up --metas 1 --nodes 1
vs node add "s3://films/node" --endpoint "$ENDPOINT" --credentials "$KEYS" --cluster "$DATA/cluster.json"
await "$PATIENCE_S" cl_states_are "up up"
await "$PATIENCE_S" is_listed
await "$PATIENCE_S" status_is .repair.state idle
cp "$WORK/film" "$MNT/film"
await "$PATIENCE_S" status_is .state ok # Chunks from before the mount knew n2 get their second copy.
faults '{"hang_list": true}'
reports stored
faults '{}'
