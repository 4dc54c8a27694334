#!/usr/bin/env python3
"""Connections that begin a TLS handshake and never finish it, beside a member that wants to be served.

    handshakes.py PORT PID COUNT CA serve|expire

Opens COUNT connections to a node on 127.0.0.1. They send a part of the first message; each twentieth sends all of it,
which costs the node the time of a signature.

serve   The node has a long timeout. The client/anna of the cluster in CA requests /ping meanwhile, each time on a new
        connection. Exits 1 unless all are answered and the node is otherwise idle. Prints the measurements.
expire  The node has a short timeout. Exits 1 unless it closes every connection."""

import contextlib
import os
import re
import resource
import socket
import ssl
import sys
import time

from timing import HANG_S, TIMING_IS_CHECKED, assert_timely

port, pid, count = (int(a) for a in sys.argv[1:4])
ca, mode = sys.argv[4:6]
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

context = ssl.create_default_context(cafile=ca + "/ca.crt")
context.load_cert_chain(ca + "/client-anna/own.crt", ca + "/client-anna/own.key")


def first_message():
    out = ssl.MemoryBIO()
    try:
        context.wrap_bio(ssl.MemoryBIO(), out, server_hostname="n1.node.vstack").do_handshake()
    except ssl.SSLWantReadError:
        return out.read()


def memory_mib():
    with open("/proc/%d/status" % pid) as f:
        return int(re.search(r"VmRSS:\s+(\d+)", f.read())[1]) // 1024


def processor_s():
    with open("/proc/%d/stat" % pid) as f:
        return sum(int(n) for n in f.read().rsplit(")", 1)[1].split()[11:13]) / os.sysconf("SC_CLK_TCK")


def ping():
    """Seconds until a new connection is served."""
    start = time.monotonic()
    with socket.create_connection(("127.0.0.1", port), timeout=HANG_S) as plain:
        with context.wrap_socket(plain, server_hostname="n1.node.vstack") as s:
            s.sendall(b"GET /ping HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n")
            answer = b""
            while piece := s.recv(4096):
                answer += piece
    if not answer.endswith(b"ok\n"):
        sys.exit("a member got %r" % answer)
    return time.monotonic() - start


def begin_handshake(number):
    s = socket.create_connection(("127.0.0.1", port), timeout=HANG_S)
    s.sendall(hello[: 20 if number % 20 else None])
    return s


def serve():
    times, before_mib, start = [ping()], memory_mib(), time.monotonic()
    begun = []
    for number in range(count):
        begun.append(begin_handshake(number))
        if number % 200 == 199:
            times.append(ping())
    opened, used_s = time.monotonic(), processor_s()
    for _ in range(200 if TIMING_IS_CHECKED else 5):
        times.append(ping())
        time.sleep(0.1)
    busy = (processor_s() - used_s) / (time.monotonic() - opened)
    print("%d handshakes begun in %.1f s; %d members served meanwhile, the slowest in %.0f ms (alone %.0f ms); "
          "memory %d to %d MiB; busy for %.0f %% of the time"
          % (count, opened - start, len(times), 1000 * max(times), 1000 * times[0], before_mib, memory_mib(),
             100 * busy))
    assert_timely(busy <= 0.08, "the node is busy with handshakes that wait")


def expire():
    for s in [begin_handshake(number) for number in range(count)]:
        with s, contextlib.suppress(ConnectionResetError):
            while s.recv(65536):
                pass


hello = first_message()
{"serve": serve, "expire": expire}[mode]()
