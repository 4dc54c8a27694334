#!/usr/bin/env bash
# `vstackfs maintenance` says whether a machine may go down, for data and for metadata. Its fragments are then not
# rebuilt; status shows it; it ends when the machine is back, or at its time.
. "$(dirname "$0")/../handmade_lib.sh"

# Machine N is the host 127.0.0.1N. Each has one node, and the first three have a replica.
A=127.0.0.11 B=127.0.0.12
status() { # FILTER
    reported vs status --json --cluster "$FILE" | jq -r "$1"
}
maintenance() {
    vs maintenance "$@" --cluster "$FILE" >"$WORK/said"
}
unsafe() { # TEXT ARGUMENT...
    local code=0
    timeout "$PATIENCE_S" "$VSTACKFS" maintenance "${@:2}" --cluster "$FILE" >"$WORK/said" 2>&1 || code=$?
    [ $code -eq 3 ] && grep -qF "$1" "$WORK/said"
}
start_first() {
    hm_meta 1 --peers "$(hm_peers 1 2 3)"
    hm_node n1
    hm_ready meta-1 n1
}

META_FLAGS=(--repair-after 3)
for n in 1 2 3; do hm_url meta-$n 127.0.0.1$n; done
for n in 1 2 3 4 5 6; do hm_url n$n 127.0.0.1$n; done
hm_cluster
make_bytes "$WORK/video" 300000
cp "$WORK/video" "$MNT/video"
cl_stored_as "$MNT/video" rs:3+2
eventually_equal "state" ok status .state

vs_refused 'neither a node nor the host' maintenance nas9 --cluster "$FILE"
await "$PATIENCE_S" maintenance n1 --dry-run
equal "after a dry run" "$(status .maintenance)" null
await "$PATIENCE_S" maintenance n1
finds 'data: safe' <"$WORK/said"
finds 'metadata: safe: 2 of 3' <"$WORK/said"
await "$PATIENCE_S" unsafe "$A is in maintenance" $B
equal "maintenance in the mount's status" "$(vs_status .maintenance.name)" $A

# The machine is down, and a spare node is there: without the announcement its fragment would be rebuilt.
hm_stop meta-1 n1
hm_node n6
hm_ready n6
eventually_equal "cause" "degraded maintenance" status '"\(.state) \(.cause)"'
eventually_equal "cause by the mount" maintenance vs_status .cause
is_long_down() {
    [ "$(vs nodes --json --cluster "$FILE" | jq '.nodes[] | select(.id == "n1") | .silent_ms')" -gt 12000 ]
}
await "$PATIENCE_S" is_long_down
same "$WORK/video" "$MNT/video"
eventually_equal "chunks that wait for n1" true vs_status ".chunks_degraded > 0"

cured_by maintenance start_first
eventually_equal "maintenance after the restart" null status .maintenance
eventually_equal "state" ok status .state

# With one machine down, another one must stay: for the quorum, and then for the data too.
hm_stop meta-1 n1 n6 n5
await "$PATIENCE_S" unsafe 'metadata: NOT safe: 1 of 3' $B
await "$PATIENCE_S" unsafe "cannot be read without $B" $B
equal "after a refusal" "$(status .maintenance)" null
maintenance $B --force
eventually_equal "forced maintenance" $B status .maintenance.name
maintenance $B --end
eventually_equal "ended maintenance" null status .maintenance

# It expires, and then the fragment is rebuilt.
maintenance $A --force --for 3
for name in n5 n6; do hm_node $name; done
eventually_equal "expired maintenance" null status .maintenance
eventually_equal "chunks with reduced redundancy" 0 vs_status .chunks_degraded
