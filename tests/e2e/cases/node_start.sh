#!/usr/bin/env bash
# How a storage node starts, and what it refuses: each with one sentence that says what to do.
. "$(dirname "$0")/../node_lib.sh"

ARGS=(--id n1 --data "$NODE_DATA" --listen)

# ---- refusals ------------------------------------------------------------------------------------

node_refused '0\.0\.0\.0:0 can be reached by other machines.*--insecure-lan' "${ARGS[@]}" 0.0.0.0:0
daemon_refused 'every local user.*--tls DIR.*--trust-local-users' "$VSTACK_NODE" --id 1 --listen 127.0.0.1:0 --data "$WORK/open"
absent "$WORK/open"
node_refused 'exclude each other' "${ARGS[@]}" 127.0.0.1:0 --tls "$WORK"
node_refused 'HOST:PORT' "${ARGS[@]}" 8080
node_refused '^vstack-node: --data DIR is required' --id n1 --listen 127.0.0.1:0
node_refused '--reserve PERCENT must be 0 to 50' "${ARGS[@]}" 127.0.0.1:0 --reserve 99
node_refused 'cannot create the directory' --id n1 --listen 127.0.0.1:0 --data "$CASE_DIR/no/such"
mkdir "$CASE_DIR/other"
echo film >"$CASE_DIR/other/film.mkv"
node_refused 'is not empty and holds no node data' --id n1 --listen 127.0.0.1:0 --data "$CASE_DIR/other"
equal "what is in that folder" "$(ls "$CASE_DIR/other")" film.mkv
"$VSTACK_NODE" --help | finds '^Usage: vstack-node' || fail "--help says nothing"

# ---- a start, and a second one beside it -------------------------------------------------------------

node_start
node_refused "cannot listen on 127.0.0.1:$DAEMON_PORT: Address already in use" \
    --id n2 --listen "127.0.0.1:$DAEMON_PORT" --data "$CASE_DIR/n2"
node_refused "another process uses $NODE_DATA" "${ARGS[@]}" 127.0.0.1:0
equal "state" "$(node_health .state)" up
equal "name" "$(node_health .id)" n1
uuid=$(node_health .uuid) machine=$(node_health .machine)
daemon_stop
node_refused "is the directory of node n1, not of n2.*--id n1" --id n2 --listen 127.0.0.1:0 --data "$NODE_DATA"
node_start --domain host1/rack2 --machine alpha --insecure-lan
[ "$(node_health .machine)" != "$machine" ] || fail "--machine has no effect"
equal "uuid after a restart" "$(node_health .uuid)" "$uuid"
equal "domain" "$(node_health .domain)" host1/rack2
daemon_stop

# ---- with leave, other machines may come; systemd is told -----------------------------------------------

cat >"$WORK/notified.py" <<'PY'
import os, socket, subprocess, sys, signal
from timing import HANG_S
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("\0vstack-case-%d" % os.getpid())
s.settimeout(HANG_S)
env = dict(os.environ, NOTIFY_SOCKET="@vstack-case-%d" % os.getpid())
node = subprocess.Popen(sys.argv[1:], env=env, stdout=subprocess.DEVNULL)
assert s.recv(4096).startswith(b"READY=1\nSTATUS=Serving "), "not ready"
node.send_signal(signal.SIGINT)
assert s.recv(4096) == b"STOPPING=1", "not stopping"
assert node.wait(HANG_S) == 0
PY
python3 "$WORK/notified.py" "$VSTACK_NODE" "${ARGS[@]}" 0.0.0.0:0 --insecure-lan
