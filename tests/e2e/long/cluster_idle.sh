#!/usr/bin/env bash
# Who does nothing writes nothing: no journal entry and no byte on a store, however long; whatever a storage
# node's state is. What remains are the heartbeats of docs/CHUNKPAXOS.md, 12. IDLE_S=600: for longer.
# limit: 1000
# alone: it depends on the default timeouts
. "$(dirname "$0")/../cluster_lib.sh"
plain_http "it starts a node by hand"
no_trash "deletions must wait for a node that is away"
default_timeouts

IDLE_S=${IDLE_S:-8}

is_idle() { # WHEN [KIND OF HEARTBEAT]
    echo "-- $1"
    python3 "$ROOT/tests/e2e/idle.py" "$IDLE_S" --journal "$(jq -r '.metas[0].url' "$DATA/cluster.json" | sed 's/.*://')" \
        --beats "${2:-}" "$DATA"/nodes/* || fail "$1: something is written for ever"
}

# n5_starts ARGUMENT...: node n5 by hand, at its address.
n5_starts() {
    rm -f "$CASE_DIR/n5.out" # what the process before it said is not waited for
    "$VSTACK_NODE" --trust-local-users --id n5 --listen "${N5_URL#http://}" --cluster "$CLUSTER" --metas "$METAS" "$@" \
        >"$CASE_DIR/n5.out" 2>"$CASE_DIR/n5.err" </dev/null &
    N5=$!
    await "$PATIENCE_S" grep -q ready "$CASE_DIR/n5.out"
}

n5_ends() {
    kill "$N5"
    wait "$N5"
}

SMALL=$CASE_DIR/small
eval "$(declare -f at_exit | sed '1s/at_exit/cluster_exit/')"
at_exit() { # a disk in use is not unmounted
    cluster_exit
    ! mountpoint -q "$SMALL" || umount "$SMALL"
}

# The store of n5 on a disk without any room.
n5_moves_to_full_disk() {
    truncate -s 256M "$CASE_DIR/disk"
    mkfs.ext4 -q -m 0 "$CASE_DIR/disk"
    mkdir "$SMALL"
    mount -o loop "$CASE_DIR/disk" "$SMALL" || return 1
    cp -a "$DATA/nodes/n5" "$SMALL/n5"
    ! cat /dev/zero >"$SMALL/rest" 2>>"$CASE_DIR/said" # until there is no space left
}

make_bytes "$WORK/film" $((CHUNK + 1000))
cl_up --metas 3
CLUSTER=$(jq -r .cluster "$DATA/cluster.json")
METAS=$(jq -r '[.metas[].url] | join(",")' "$DATA/cluster.json")
N5_URL=$(jq -r '.nodes[] | select(.id == "n5") | .url' "$DATA/cluster.json")
cp "$WORK/film" "$MNT/one.bin"
cp "$WORK/film" "$MNT/inbox/two.bin"
is_idle "all is up"

cl_mount "$CASE_DIR/other"
is_idle "two mounts" MOUNT
timeout "$PATIENCE_S" "$VSTACKFS" umount "$CASE_DIR/other"

cl_signal STOP n5
rm "$MNT/one.bin"
is_idle "a node is frozen, and a film was removed meanwhile"
cl_signal CONT n5

cl_kill9 n5
rm "$MNT/two.bin"
is_idle "a node is down, and a film was removed meanwhile"

METAS=$N5_URL n5_starts --data "$CASE_DIR/exchanged" # The replicas would prevent its creation.
n5_ends
n5_starts --data "$CASE_DIR/exchanged"
await "$PATIENCE_S" grep -q 'is the id of another node' "$CASE_DIR/n5.err"
is_idle "a node is refused: its disk was exchanged"
n5_ends

CLUSTER=0123456789abcdef0123456789abcdef METAS=$N5_URL n5_starts --data "$CASE_DIR/foreign"
n5_ends
CLUSTER=0123456789abcdef0123456789abcdef n5_starts --data "$CASE_DIR/foreign"
await "$PATIENCE_S" grep -q 'belongs to cluster' "$CASE_DIR/n5.err"
is_idle "a node is refused: it is of another cluster"
n5_ends

cp -a "$DATA/nodes/n5" "$CASE_DIR/copy"
n5_starts --data "$DATA/nodes/n5"
real=$N5
N5_URL=http://127.0.0.1:0 n5_starts --data "$CASE_DIR/copy"
is_idle "a node and a copy of its disk run both"
n5_ends
N5=$real
n5_ends

if [ "$(id -u)" -eq 0 ] && n5_moves_to_full_disk; then
    n5_starts --data "$SMALL/n5"
    equal "free bytes of the full node" "$(curl -sS -m "$PATIENCE_S" "$N5_URL/health" | jq .free_bytes)" 0
    is_idle "a node is full"
    n5_ends
else
    echo "-- a node is full: not shown, this needs root and a loop device"
fi

n5_starts --data "$DATA/nodes/n5"
curl -sS -m "$PATIENCE_S" -d '{"state":"draining"}' "${METAS%%,*}/nodes/n5/state" >/dev/null
is_idle "a node is drained"
curl -sS -m "$PATIENCE_S" -d '{"state":"in"}' "${METAS%%,*}/nodes/n5/state" >/dev/null
n5_ends

# One store is too few for a copy of the metadata, and so for a film.
mkdir "$MNT/folder"
cl_kill9 n2 n3 n4
mkdir "$MNT/folder/another"
# Released chunks wait until the metadata log can be written again, and the mount keeps its lease meanwhile.
is_idle "one node of five is left" MOUNT
cl_up
