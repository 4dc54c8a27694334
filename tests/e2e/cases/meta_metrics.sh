#!/usr/bin/env bash
# Every figure of a metadata replica's /metrics counts what its help text says.
# timely: the exact numbers of forwarded requests
. "$(dirname "$0")/../cluster_lib.sh"
cluster_exit() { :; }
eval "$(declare -f at_exit | sed '1s/at_exit/cluster_exit/')"
. "$(dirname "$0")/../meta_lib.sh"
plain_http "its client has no certificate"
at_exit() {
    daemon_end
    cluster_exit
}

meta_start --connections 16 --timeout 3600
python3 "$ROOT/tests/e2e/meta_metrics.py" alone "$DAEMON_PORT"
daemon_stop
meta_start --timeout 1
python3 "$ROOT/tests/e2e/meta_metrics.py" slow "$DAEMON_PORT"
daemon_stop

cl_daemons --metas 3
mapfile -t PORTS < <(jq -r '.metas[].url' "$DATA/cluster.json" | sed 's/.*://')
python3 "$ROOT/tests/e2e/meta_metrics.py" three "${PORTS[@]}"
cl_kill9_metas 3
python3 "$ROOT/tests/e2e/meta_metrics.py" lost "${PORTS[0]}" "${PORTS[1]}"
