#!/usr/bin/env bash
# A single metadata replica grows to three and then to five, under a running mount. The new replicas have all
# metadata and their votes count; the mount and the node follow without a restart.
. "$(dirname "$0")/../handmade_lib.sh"

store() {
    make_bytes "$WORK/$1" 200000
    cp "$WORK/$1" "$MNT/$1"
}
health() { # N FILTER
    curl -sS -m "$PATIENCE_S" "${URL[meta-$1]}/health" | jq -r "$2"
}
hears_node() {
    [ "$(curl -sS -m "$PATIENCE_S" "${URL[meta-$1]}/nodes/all" | jq '.nodes[0].heard')" = true ]
}
refused() { # PATTERN N FLAG...
    hm_meta "${@:2}"
    refute wait "${PID[meta-$2]}"
    unset "PID[meta-$2]"
    tail -n 1 "$LOG/meta-$2.log" | finds -e "$1"
}

for name in meta-{1,2,3,4,5} n1; do hm_url "$name"; done
METAS=$(hm_metas 1) THREE=$(hm_peers 1 2 3) FIVE=$(hm_peers 1 2 3 4 5)
hm_meta 1
hm_node n1
hm_ready meta-1 n1
hm_write_file 1 n1
hm_mount
store alone

# Nothing changes until both new replicas run.
hm_stop meta-1
hm_meta 1 --peers "$THREE"
hm_ready meta-1
refused 'must name all current replicas' 2 --join --peers "$FIVE"
hm_meta 2 --join --peers "$THREE"
await "$PATIENCE_S" grep -q 'waiting for the other new replica' "$LOG/meta-2.log"
store waiting
equal "replicas" "$(health 1 '"\(.replicas) \(.epoch)"')" "1 1"

hm_meta 3 --join --peers "$THREE"
store during
hm_ready meta-2 meta-3
eventually_equal "replicas" "1 up 2 up 3 up" hm_replicas --mount "$MNT"
await "$PATIENCE_S" hears_node 3

# The first replica is no longer needed, even by a new mount whose cluster.json names only that one.
hm_kill9 meta-1
store without_first
vs_umount
hm_mount
for name in alone waiting during without_first; do same "$WORK/$name" "$MNT/$name"; done
hm_meta 1 --peers "$THREE"
hm_ready meta-1

# The other order, and a crash of the replica that came first.
hm_meta 5 --join --peers "$FIVE"
await "$PATIENCE_S" grep -q 'waiting for the other new replica' "$LOG/meta-5.log"
hm_kill9 meta-5
hm_meta 4 --join --peers "$FIVE"
hm_ready meta-4
hm_meta 5 --join --peers "$FIVE"
hm_ready meta-5
hm_stop meta-3
hm_meta 3 --join --peers "$THREE" # an outdated command line
hm_ready meta-3
eventually_equal "replicas" "1 up 2 up 3 up 4 up 5 up" hm_replicas --mount "$MNT"
hm_kill9 meta-1 meta-2
store five
for name in alone during five; do same "$WORK/$name" "$MNT/$name"; done
vs_umount

# A member that has lost its disk has forgotten its promises.
hm_kill9 meta-5
rm -r "$CASE_DIR/meta-5"
refused 'was a member before' 5 --join --peers "$FIVE"
