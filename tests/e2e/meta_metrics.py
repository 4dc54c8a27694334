#!/usr/bin/env python3
"""Each figure of a metadata replica's /metrics, after things that were done a known number of times.

    meta_metrics.py alone PORT       one replica, started with --connections 16 --timeout 3600
    meta_metrics.py slow PORT        one replica, started with --timeout 1
    meta_metrics.py three PORT...    replicas of one cluster that nobody else asks about names"""

import contextlib
import http.client
import re
import socket
import struct
import sys
import time

from meta_writers import Meta, crc32c, head
from timing import HANG_S, TIMING_IS_CHECKED, assert_timely

LOOKUP, GETATTR = 2, 3
ROOT, ENOENT, PASSED = 1, 2, 0x8000
CONNECTIONS = 16
# What the runs below check; a new family belongs into one of them.
CHECKED = {
    "alone": """vstack_meta_op_seconds vstack_meta_op_failed_total vstack_meta_refused_total
        vstack_meta_in_flight vstack_meta_incarnation vstack_http_connections
        vstack_http_connections_accepted_total vstack_http_connections_refused_total
        vstack_http_timeouts_total vstack_http_requests_total vstack_http_requests_in_flight
        vstack_http_body_memory_bytes vstack_http_body_memory_spare_bytes
        vstack_http_body_memory_refused_total vstack_http_tls_handshakes_total
        vstack_http_strangers_total vstack_meta_disk_full""",
    "three": """vstack_px_messages_total vstack_px_bytes_total vstack_px_requests_total
        vstack_px_lost_total vstack_px_refused_total vstack_meta_leader vstack_meta_peers_reachable
        vstack_meta_applied_slot vstack_meta_commit_slot""",
}


def post(port, path, body):
    c = http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_S)
    c.request("POST", path, body=body, headers={"VStack-Format": "13"})
    status = c.getresponse().status
    c.close()
    return status


def metrics(port):
    c = http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_S)
    c.request("GET", "/metrics")
    answer = c.getresponse()
    text = answer.read().decode()
    c.close()
    if answer.status in (408, 503):  # too slow, or too many connections
        return {}
    found = {}
    for line in text.splitlines():
        if line.startswith("#"):
            family = line.split()[2]
            known = " ".join(CHECKED.values()).split()
            assert family in known, "%s: nothing here checks it" % family
            continue
        name, value = line.rsplit(" ", 1)
        found[name] = float(value)
    return found


def equal(what, got, expected):
    assert got == expected, "%s: %s, expected %s" % (what, got, expected)


def until(what, check):
    end = time.monotonic() + HANG_S
    while not check():
        assert time.monotonic() < end, "in vain: " + what
        time.sleep(0.02)


def question(op, body, fmt=1, cluster=bytes(16)):
    frame = b"VSMQ" + struct.pack("<BBH", fmt, op, 0) + cluster + body
    return frame + struct.pack("<I", crc32c(frame))


def lookups(meta, count):
    for n in range(count):
        name = b"nobody %d" % n
        status, _ = meta.ask(LOOKUP, struct.pack("<QI", ROOT, len(name)) + name)
        equal("lookup of a name that is not there", status & ~PASSED, ENOENT)


def alone(port):
    meta = Meta(port)
    first = metrics(port)
    lookups(meta, 3)
    for _ in range(2):
        equal("getattr", meta.ask(GETATTR, struct.pack("<Q", ROOT))[0], 0)
    equal("no question", post(port, "/meta", b"nonsense"), 400)
    equal("a newer question", post(port, "/meta", question(GETATTR, struct.pack("<Q", ROOT), fmt=9)), 400)
    equal("another cluster", post(port, "/meta", question(GETATTR, struct.pack("<Q", ROOT), cluster=b"x" * 16)), 421)
    then = metrics(port)

    def more(name):
        return then[name] - first[name]

    equal("lookups", more('vstack_meta_op_seconds_count{op="lookup"}'), 3)
    equal("lookups that failed", more('vstack_meta_op_failed_total{op="lookup"}'), 3)
    equal("getattrs", more('vstack_meta_op_seconds_count{op="getattr"}'), 2)
    equal("getattrs that failed", more('vstack_meta_op_failed_total{op="getattr"}'), 0)
    equal("refused", more("vstack_meta_refused_total"), 3)
    equal("starts", then["vstack_meta_incarnation"], 1)
    equal("disk full", then["vstack_meta_disk_full"], 0)
    equal("requests", more("vstack_http_requests_total"), 3 + 2 + 3 + 1)
    equal("connections accepted", more("vstack_http_connections_accepted_total"), 3 + 1)
    equal("refused for lack of memory", then["vstack_http_body_memory_refused_total"], 0)
    equal("handshakes and strangers over plain HTTP",
          then["vstack_http_tls_handshakes_total"] + then["vstack_http_strangers_total"], 0)
    # A request is released after its response was sent.
    until("nothing in flight", lambda: metrics(port)["vstack_meta_in_flight"] == 0)
    until("only this request in flight", lambda: metrics(port)["vstack_http_requests_in_flight"] == 1)
    until("no bodies under way", lambda: metrics(port)["vstack_http_body_memory_bytes"] == 0)
    assert then["vstack_http_body_memory_spare_bytes"] >= 0
    connections(port)


def slow(port):
    """A client that does not finish its request is cut off. On a slow machine, so is a request for the metrics."""
    client = socket.create_connection(("127.0.0.1", port), HANG_S)
    with contextlib.suppress(ConnectionError):
        client.sendall(b"GET /ping HT")
        while client.recv(1000):
            pass
    for attempts in range(1, HANG_S):
        with contextlib.suppress(ConnectionError):
            found = metrics(port)
            if found:
                assert 1 <= found["vstack_http_timeouts_total"] <= attempts, found["vstack_http_timeouts_total"]
                equal("starts", found["vstack_meta_incarnation"], 2)
                return
    sys.exit("no metrics")


def connections(port):
    """Those above the limit are refused."""
    until("nobody else is connected", lambda: metrics(port)["vstack_http_connections"] == 2)
    before = metrics(port)
    equal("cut off", before["vstack_http_timeouts_total"], 0)
    many = [socket.create_connection(("127.0.0.1", port)) for _ in range(CONNECTIONS + 4)]
    told = 0
    for s in many:
        s.settimeout(HANG_S)
        try:
            s.sendall(b"GET /ping HTTP/1.1\r\nHost: x\r\n\r\n")
            told += s.recv(1000).startswith(b"HTTP/1.1 503")
        except ConnectionError:
            told += 1
    for s in many:
        s.close()

    def is_room_again():
        nonlocal told
        found = metrics(port)
        told += not found  # this connection was one too many itself
        return found.get("vstack_http_connections") == 2

    until("room again", is_room_again)
    refused = metrics(port)["vstack_http_connections_refused_total"] - before["vstack_http_connections_refused_total"]
    equal("connections above the limit", refused, told)
    assert told > 4, told  # one or two that were open before take a place, too


def total(all_metrics, pattern):
    return sum(v for m in all_metrics for k, v in m.items() if re.fullmatch(pattern, k))


def three(ports):
    def now():
        return [metrics(port) for port in ports]

    def messages(found, kind, way):
        return total(found, r'vstack_px_messages_total\{kind="%s",way="%s"\}' % (kind, way))

    def is_settled():
        found = now()
        return all(messages(found, kind, "out") == messages(found, kind, "in") for kind in ("question", "reply"))

    until("one leads, all are there", lambda: len({m["vstack_meta_leader"] for m in now()} - {0}) == 1 and
          all(m["vstack_meta_peers_reachable"] == 2 for m in now()))
    first = now()
    for port in ports:
        lookups(Meta(port), 4)
    then = now()
    asked = r'vstack_meta_op_%s\{op="lookup"\}'
    equal("lookups, each where it was asked",
          [total([m], asked % "seconds_count") for m in then], [4] * len(ports))
    equal("lookups that failed", total(then, asked % "failed_total") - total(first, asked % "failed_total"), 12)
    # A new leader forwards nothing, and a forwarded request that times out gets no reply.
    forwarded = messages(then, "question", "out") - messages(first, "question", "out")
    assert_timely(forwarded >= 8, "two of three passed theirs on")
    until("forwarded requests and their replies are counted", lambda: all(
        messages(now(), kind, way) > 0 for kind in ("question", "reply") for way in ("in", "out")))
    if TIMING_IS_CHECKED:
        until("who passed a question on and who got it agree", is_settled)
    equal("snapshots", messages(then, "snapshot", "out") + messages(then, "snapshot", "in"), 0)
    for way in ("in", "out"):
        requests = total(then, r'vstack_px_requests_total\{way="%s"\}' % way)
        assert requests > 0
        until("each request had a message", lambda: requests <= total(
            now(), r'vstack_px_messages_total\{kind="(?!answers|reply).*",way="%s"\}' % way))
    assert total(then, r"vstack_px_bytes_total.*") >= 48 * total(then, r'vstack_px_messages_total\{kind="journal".*')
    equal("nonsense for a replica", post(ports[0], "/px", b"nonsense"), 400)
    equal("refused", [m["vstack_px_refused_total"] for m in now()], [1] + [0] * (len(ports) - 1))
    slot = max(m["vstack_meta_applied_slot"] for m in now())
    equal("reserve", Meta(ports[0]).change(head(12, 77, 1) + struct.pack("<Q", 1))[0] & ~PASSED, 0)
    until("the entry is applied by all", lambda: all(m["vstack_meta_applied_slot"] > slot for m in now()))
    until("nothing more is chosen", lambda: all(
        m["vstack_meta_applied_slot"] == m["vstack_meta_commit_slot"] for m in now()))


def lost(ports):
    """One replica is gone: what the others tell it is lost."""
    until("messages to it are lost", lambda: any(
        metrics(port)['vstack_px_lost_total{why="failed"}'] > 0 for port in ports))
    until("it is not reachable", lambda: all(metrics(port)["vstack_meta_peers_reachable"] == 1 for port in ports))


if sys.argv[1] in ("alone", "slow"):
    {"alone": alone, "slow": slow}[sys.argv[1]](int(sys.argv[2]))
else:
    {"three": three, "lost": lost}[sys.argv[1]]([int(port) for port in sys.argv[2:]])
