#!/usr/bin/env bash
# Thousands of connections that never finish their TLS handshake (HANDSHAKES, default 2000) hurt nobody: members of the
# cluster are served meanwhile, and the others are closed when their time is over.
# timely: pending handshakes cost little CPU time
. "$(dirname "$0")/../node_lib.sh"

vs cluster init "$WORK/ca" >"$WORK/said"
vs cluster member "$WORK/ca" node/n1 >"$WORK/said"
vs cluster member "$WORK/ca" client/anna >"$WORK/said"
handshakes() {
    python3 "$ROOT/tests/e2e/handshakes.py" "$DAEMON_PORT" "$DAEMON_PID" "${HANDSHAKES:-2000}" "$WORK/ca" "$1"
}
node_start --tls "$WORK/ca/node-n1" --timeout 3600
handshakes serve
daemon_stop
node_start --tls "$WORK/ca/node-n1" --timeout 1
handshakes expire
daemon_stop
