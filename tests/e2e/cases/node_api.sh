#!/usr/bin/env bash
# The examples of docs/API.md for a node do what is written there.
# shellcheck source=tests/e2e/node_lib.sh
. "$(dirname "$0")/../node_lib.sh"

node_start --allow-faults
export NODE_URL=$DAEMON_URL
cd "$WORK" || exit
python3 "$ROOT/tests/e2e/doc_console.py" "$ROOT/docs/API.md" node
daemon_stop
