#!/usr/bin/env bash
# Thousands of connections that never finish their TLS handshake (HANDSHAKES, default 2000) hurt nobody: members of the
# cluster are served meanwhile, and the others are closed when their time is over.
# mostly waits
. "$(dirname "$0")/../node_lib.sh"

vs cluster init "$WORK/ca" >"$WORK/said"
vs cluster member "$WORK/ca" node/n1 >"$WORK/said"
vs cluster member "$WORK/ca" client/anna >"$WORK/said"
node_start --tls "$WORK/ca/node-n1" --timeout 20
python3 "$ROOT/tests/e2e/handshakes.py" "$DAEMON_PORT" "$DAEMON_PID" "${HANDSHAKES:-2000}" "$WORK/ca" $((2 * PATIENCE_S))
daemon_stop
