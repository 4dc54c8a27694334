#!/usr/bin/env bash
# A daemon is restarted at another address, and nothing else is edited or restarted. Replicas, nodes, the mount and
# commands follow, agree on the verdict, and still find the cluster after all have restarted with outdated settings.
# The leader notifies a node that has missed all moves.
# With TLS. A node that is known by its host name is found again when that name changes its address.
[ -n "${OWN_HOSTS:-}" ] || [ "$(id -u)" -ne 0 ] || OWN_HOSTS=1 exec unshare --mount --net "$BASH" "$0"
. "$(dirname "$0")/../handmade_lib.sh"
need_root "it has its own network and /etc/hosts"
ip link set lo up

resolve() { # ADDRESS: of the name nas
    printf '127.0.0.1 localhost\n%s nas\n' "$1" >"$WORK/hosts"
}
members() { # --mount MNT | --cluster FILE
    reported vs status --json "$@" | jq -er '"\(.state) \([.metas[] | "\(.id)=\(.url)"] | join(","))"'
}
node_address() { # ID
    vs nodes --json --cluster "$FILE" | jq -er ".nodes[] | select(.id == \"$1\") | .address"
}
node_is_down() {
    [ "$(vs nodes --json --cluster "$FILE" | jq -r ".nodes[] | select(.id == \"$1\") | .state")" = down ]
}
all_agree() {
    eventually_equal "status of the mount" "ok $(hm_peers 1 2 3)" members --mount "$MNT"
    eventually_equal "status of the cluster" "ok $(hm_peers 1 2 3)" members --cluster "$FILE"
}
has_saved() { # FILE N
    grep -qF "${URL[meta-$2]}" "$1"
}
move_replica() { # N HOST
    hm_stop "meta-$1"
    hm_url "meta-$1" "$2"
    hm_meta "$1" --peers "$FIRST_PEERS"
    hm_ready "meta-$1"
    all_agree
}

resolve 127.0.0.5
mount --bind "$WORK/hosts" /etc/hosts
CA=$CASE_DIR/ca
vs cluster init "$CA" >>"$WORK/said"
hm_url n5 nas
hm_cluster
FIRST_PEERS=$(hm_peers 1 2 3)
make_bytes "$WORK/video" 300000
cp "$WORK/video" "$MNT/first"

move_replica 1 127.0.0.11
move_replica 2 127.0.0.12
move_replica 3 nas

hm_stop n4
hm_url n4 127.0.0.14
hm_node n4
hm_ready n4
eventually_equal "address of n4" "${URL[n4]}" node_address n4

# The name does not resolve for a while, and then has another address.
echo '127.0.0.1 localhost' >"$WORK/hosts"
hm_stop n5 meta-3
await "$PATIENCE_S" node_is_down n5
refute grep -h 'local libcurl error' "$LOG"/*.log
resolve 127.0.0.6
hm_node n5
hm_meta 3 --peers "$FIRST_PEERS"
hm_ready n5 meta-3
all_agree
cp "$WORK/video" "$MNT/second"

# No address in --peers, --metas or cluster.json leads to a replica any more.
for name in n{1,2,3,4,5}; do await "$PATIENCE_S" has_saved "$CASE_DIR/$name/metas.json" 3; done
await "$PATIENCE_S" has_saved "$(dirname "$(find "$CASE_DIR" -name vstackfs.log | head -n 1)")/metas.json" 3
vs_umount
hm_stop n{1,2,3,4,5} meta-{1,2,3}
for n in 1 2 3; do hm_meta $n --peers "$FIRST_PEERS"; done
for name in n{1,2,3,4,5}; do hm_node "$name"; done
hm_ready meta-{1,2,3} n{1,2,3,4,5}
hm_mount
all_agree

# The state of a node that was off during all three moves.
hm_stop n1
rm "$CASE_DIR/n1/metas.json"
hm_node n1
hm_ready n1
for n in 1 2 3; do await "$PATIENCE_S" has_saved "$CASE_DIR/n1/metas.json" $n; done
all_agree
for name in first second; do same "$WORK/video" "$MNT/$name"; done
vs backup "$WORK/backup" --cluster "$FILE" >>"$WORK/said"
