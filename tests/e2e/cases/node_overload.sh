#!/usr/bin/env bash
# More than a storage node takes: 503 with Retry-After, at once; what holds memory without going on
# is cut off; afterwards all is as before.
. "$(dirname "$0")/../node_lib.sh"

make_bytes "$WORK/f" 65536

cat >"$WORK/overload.py" <<'PY'
import select, socket, sys, time
from timing import HANG_S, assert_timely
port = int(sys.argv[1])
def connect():
    s = socket.create_connection(("127.0.0.1", port))
    s.settimeout(HANG_S)
    return s
def answer(s):
    data = b""
    while b"\r\n\r\n" not in data:
        piece = s.recv(65536)
        if not piece:
            return b""
        data += piece
    return data
def put(s, n, bytes, send):
    s.sendall(b"PUT /chunk/%032x.0.1 HTTP/1.1\r\nHost: x\r\nX-Vstack-SHA256: %s\r\nContent-Length: %d\r\n"
              b"Expect: 100-continue\r\n\r\n" % (n, b"0" * 64, bytes) + b"x" * send)

def metric(name):
    with connect() as s:
        s.sendall(b"GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        text = b""
        while piece := s.recv(65536):
            text += piece
    return int(text.split(b"\n" + name + b" ")[1].split()[0])
def await_metric(name, value):
    deadline = time.monotonic() + HANG_S
    while metric(name) != value:
        assert time.monotonic() < deadline, name
        time.sleep(0.02)

# Bodies that never come hold all the memory there is ...
start = time.monotonic()
holders = [connect() for _ in range(4)]
for n, s in enumerate(holders):
    put(s, n + 1, 4 << 20, 1000)

# ... until their timeout expires.
if sys.argv[2] == "expire":
    for s in holders:
        told = b""
        while b"HTTP/1.1 408" not in told:
            piece = s.recv(65536)
            assert piece, "a stalled body is told"
            told += piece
    assert_timely(time.monotonic() - start < 6, "cut off late")
    sys.exit()

await_metric(b"vstack_http_body_memory_bytes", 16 << 20)
start = time.monotonic()
late = connect()
put(late, 9, 4 << 20, 0)
head = answer(late)
assert head.startswith(b"HTTP/1.1 503"), head
assert b"Retry-After: 1" in head, head
assert_timely(time.monotonic() - start < 2, "refused late")
for s in holders + [late]:
    s.close()
await_metric(b"vstack_http_connections", 1)

# One connection too many. They are accepted in order, so the last one is answered last.
many = [connect() for _ in range(80)]
assert many[-1].recv(1, socket.MSG_PEEK)
refused = [s for s in select.select(many, [], [], 0)[0] if s.recv(65536).startswith(b"HTTP/1.1 503")]
assert 16 <= len(refused) <= 20, len(refused)  # some of the 64 may still belong to those before
PY

can_put() {
    [ "$(node_put "$(node_key 1)" "$WORK/f")" = 201 ] || [ "$(node_put "$(node_key 1)" "$WORK/f")" = 200 ]
}
# Nothing of it stays: no memory lent, no connection but the one that asks.
metric() {
    curl -sS -m "$PATIENCE_S" "$DAEMON_URL/metrics" | awk -v m="$1" '$1 == m { print $2 }'
}
quiet() {
    [ "$(metric vstack_http_body_memory_bytes)" = 0 ] && [ "$(metric vstack_http_connections)" = 1 ]
}

node_start --connections 64 --body-memory 16M --timeout 3600
python3 "$WORK/overload.py" "$DAEMON_PORT" refuse
await 20 can_put
await 20 quiet
at_least "connections refused" "$(metric vstack_http_connections_refused_total)" 10
equal "fragments" "$(node_health .fragments)" 1
daemon_stop

# With this timeout a good request may be cut off, too, if the machine pauses.
counts_timeouts() {
    [ "$(metric vstack_http_timeouts_total)" -ge 1 ]
}
node_start --connections 64 --body-memory 16M --timeout 1
python3 "$WORK/overload.py" "$DAEMON_PORT" expire
await 20 can_put
await 20 quiet
await 20 counts_timeouts
await 20 node_health '.fragments == 1'
daemon_stop
