#!/usr/bin/env bash
# `vstackfs up` in a container does not take the daemons of another cluster with the same path for its own.
. "$(dirname "$0")/../cluster_lib.sh"

[ "$(id -u)" -eq 0 ] || skip "a mount namespace needs root"

cl_daemons --metas 0
mkdir "$CASE_DIR/other"
# shellcheck disable=SC2016 # The inner shell expands them.
timeout $((4 * PATIENCE_S)) unshare --mount --propagation slave bash -ec '
    mount --bind "$1" "$2"
    "$3" up --dir "$2" --metas 0
    cp "$2/cluster.json" "$4"
    "$3" down --dir "$2"' - "$CASE_DIR/other" "$DATA" "$VSTACKFS" "$WORK/other.json" </dev/null
equal "different daemons" "$(jq -s '[.[].nodes[].pid] | unique | length' "$DATA/cluster.json" "$WORK/other.json")" 10
for n in 1 2 3 4 5; do
    kill -0 "$(node_pid n$n)" || fail "n$n was stopped with the other cluster"
done
"$VSTACKFS" down --dir "$DATA"
