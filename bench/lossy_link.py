#!/usr/bin/env python3
"""Compares the read policies smart and naive on links with delay and packet loss, and prints a table.

The setup is that of link.py, with 1 Gbit/s, and the links of single nodes can be worse than the others. Packets are
lost at random, in both directions. Ten simulated players watch their own videos of 8 Mbit/s on a new mount.

Needs root and 1 GB in DIR, and takes about three minutes. VSTACKFS is the program (build/release/vstackfs)."""

import argparse
import ctypes
import glob
import json
import multiprocessing
import os
import random
import struct
import subprocess
import sys
import tempfile
import urllib.parse
from typing import NamedTuple

from link import PROGRAM, VNET_HEADER, Cluster, Link, run

NODES = 5
PLAY = ["play", "--streams", "10", "--minutes", "0.4", "--json"]
COLUMNS = {"start_median_ms": "start, median, ms", "start_p99_ms": "slowest start, ms", "rebuffers": "stalls",
           "rebuffer_s": "stalled, s"}
USUAL_DELAY_S = 0.001
TCP_PORTS = struct.Struct("!20xHH")  # behind an IPv4 header without options


class Impairment(NamedTuple):
    nodes: int
    delay_s: float  # in each direction
    loss: float


IMPAIRMENTS = [Impairment(5, 0.01, 0.001), Impairment(1, 0.05, 0.02), Impairment(2, 0.05, 0.02)]


class LossyLink(Link):
    def __init__(self) -> None:
        # The relay is another process.
        self.bad_ports = multiprocessing.RawArray(ctypes.c_int, NODES)
        self.bad_delay_s = multiprocessing.RawValue(ctypes.c_double, 0)
        self.loss = multiprocessing.RawValue(ctypes.c_double, 0)
        super().__init__(1e9)
        run("ip", "link", "set", "wire", "gso_max_segs", "1")  # so that single segments are lost

    def impair(self, ports: list[int], impairment: Impairment) -> None:
        for n, port in enumerate(ports):
            self.bad_ports[n] = port if n < impairment.nodes else -1
        self.bad_delay_s.value, self.loss.value = impairment.delay_s, impairment.loss
        self.configure(USUAL_DELAY_S)

    def delay_of(self, packet: bytes) -> float | None:
        if set(TCP_PORTS.unpack_from(packet, VNET_HEADER.size)).isdisjoint(self.bad_ports[:]):
            return super().delay_of(packet)
        return None if random.random() < self.loss.value else float(self.bad_delay_s.value)


def measure(directory: str) -> None:
    link = LossyLink()
    cluster = Cluster(directory, link)
    run(PROGRAM, "up", "--trust-local-users", "--dir", cluster.directory, cluster.mountpoint)
    run(PROGRAM, "bench", cluster.mountpoint, *PLAY, "--keep")
    videos = glob.glob(cluster.mountpoint + "/vstack-bench-*/*")
    run(PROGRAM, "umount", cluster.mountpoint)
    with open(cluster.directory + "/cluster.json", encoding="utf-8") as file:
        ports = [urllib.parse.urlsplit(node["url"]).port or 0 for node in json.load(file)["nodes"]]
    print(f"| links | policy | {' | '.join(COLUMNS.values())} |\n{'|---' * (len(COLUMNS) + 2)}|")
    for impairment in IMPAIRMENTS:
        nodes, delay_s, loss = impairment
        title = f"{nodes} of {NODES} nodes: {delay_s * 1000:g} ms, {loss * 100:g} % loss"
        for policy in "smart", "naive":
            link.impair(ports, impairment)
            with cluster.new_mount("-o", f"read-policy={policy}"):
                output = run(PROGRAM, "bench", cluster.mountpoint, *PLAY, "--file", *videos)
            figures = json.loads(output)["tests"]["play"]
            print(f"| {title} | {policy} | {' | '.join(f'{figures[c]:.0f}' for c in COLUMNS)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", metavar="DIR")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.isolated:
        measure(args.directory)
        return
    with tempfile.TemporaryDirectory(prefix="link-", dir=os.path.abspath(args.directory)) as directory:
        sys.exit(subprocess.call(["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, __file__,
                                  "--isolated", directory]))


if __name__ == "__main__":
    main()
