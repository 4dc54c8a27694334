# shellcheck shell=bash
# Restarts single members of a local cluster, for the upgrade tests.
#
#   . "$(dirname "$0")/../upgrade_lib.sh"
#   restart_meta ID [BUILD]   restart_node ID [BUILD]   stop it, and start it with the programs of BUILD
#   meta_health ID FILTER     a jq filter on /health of a replica
#   meta_health_is ID FILTER VALUE   for await
#   all_replicas_apply        waits until every replica has applied all that is committed now
. "$(dirname "${BASH_SOURCE[0]}")/cluster_lib.sh"

stop_process() {
    kill "$1"
    await "$PATIENCE_S" process_gone "$1"
}

# `up` starts the members that are not running, with the programs beside it.
restart_meta() {
    stop_process "$(meta_pid "$1")"
    VSTACKFS=${2:-$BUILD}/vstackfs cl_daemons
}

restart_node() {
    stop_process "$(node_pid "$1")"
    VSTACKFS=${2:-$BUILD}/vstackfs cl_daemons
}

meta_health() {
    curl -sf --noproxy '*' --max-time "$PATIENCE_S" \
        "$(jq -er ".metas[] | select(.id == \"$1\") | .url" "$DATA/cluster.json")/health" | jq -r "$2"
}

meta_health_is() {
    [ "$(meta_health "$1" "$2")" = "$3" ]
}

all_replicas_apply() {
    local id committed
    committed=$(for id in 1 2 3; do meta_health $id .commit_slot; done | sort -n | tail -n 1)
    for id in 1 2 3; do await "$PATIENCE_S" meta_health_is $id ".applied_slot >= $committed" true; done
}
