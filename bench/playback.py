#!/usr/bin/env python3
"""Players on a cluster whose nodes are killed, frozen and slow: makes one below DIR, and prints a table.

    bench/playback.py DIR [--streams 100] [--minutes 10] [--films 50]

DIR needs room for --films films of --minutes at 8 Mbit/s, 1.7 times: 50 GB. What was made there is removed at the
end. VSTACKFS says where the program is (build/release/vstackfs)."""

import argparse
import glob
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import threading
import time

BITRATE = 1_000_000  # bytes per second
program = os.environ.get("VSTACKFS", "build/release/vstackfs")


def run(*arguments, may_complain=False):
    done = subprocess.run([program, *arguments], stdout=subprocess.PIPE, check=False)
    if done.returncode != 0 and not may_complain:
        sys.exit("playback: failed: %s %s" % (program, " ".join(arguments)))
    return done.stdout


class Cluster:
    def __init__(self, folder):
        self.folder, self.mount = folder + "/cluster", folder + "/mount"
        self.options = ["--data", folder + "/mount-data", "-o", "cache=1G"]
        os.makedirs(self.mount)
        self.start_nodes()

    def start_nodes(self):
        run("up", "--trust-local-users", "--dir", self.folder, "--allow-faults", "--repair-after", "100000")

    def start(self, policy="smart"):
        run("--cluster", self.folder + "/cluster.json", *self.options, "-o", "read-policy=" + policy, self.mount)

    def stop(self):
        run("umount", self.mount)

    def signal(self, what, *nodes):
        with open(self.folder + "/cluster.json", encoding="utf-8") as f:
            pids = {n["id"]: n["pid"] for n in json.load(f)["nodes"]}
        for node in nodes:
            os.kill(pids[node], what)

    def fault(self, profile, *nodes):
        for node in nodes:
            run("node", "fault", node, profile, "--cluster", self.folder + "/cluster.json")

    def reads(self):
        return json.loads(run("status", "--json", self.mount, may_complain=True))["reads"]

    def films(self, count, minutes):
        """As many films, each made by `bench write`, which keeps it."""
        for n in range(count):
            run("bench", self.mount, "write", "--size", str(int(minutes * 60 * BITRATE)), "--keep", "--json")
            (film,) = glob.glob(self.mount + "/vstack-bench-*/*")
            os.rename(film, "%s/film-%d.mkv" % (self.mount, n))
            os.rmdir(os.path.dirname(film))


def play(cluster, streams, minutes, events=()):
    """The figures of `streams` players; events are (share of the time, function)."""
    buffered, over = [], threading.Event()

    def watch():
        while not over.wait(5):
            buffered.append(cluster.reads()["buffered_ms_mean"] / 1000)

    timers = [threading.Timer(share * minutes * 60, do) for share, do in events]
    threads = [threading.Thread(target=watch), *timers]
    before = cluster.reads()
    for thread in threads:
        thread.start()
    figures = json.loads(run("bench", cluster.mount, "play", "--streams", str(streams), "--minutes", str(minutes),
                             "--json", "--file", *glob.glob(cluster.mount + "/film-*.mkv")))["tests"]["play"]
    over.set()
    for thread in threads:
        thread.join()
    after = cluster.reads()
    figures["ahead_s"] = statistics.median(buffered) if buffered else 0
    figures["bytes_for_each"] = ((after["bytes_from_stores"] - before["bytes_from_stores"]) /
                                 (after["bytes_delivered"] - before["bytes_delivered"]))
    return figures


COLUMNS = {"start, ms": "start_median_ms", "its 99 %": "start_p99_ms", "stills": "rebuffers", "s still": "rebuffer_s",
           "longest read, ms": "longest_read_ms", "s ahead": "ahead_s", "MB/s": "mb_per_s",
           "deviation of nodes, %": "node_deviation_percent", "bytes read for each": "bytes_for_each"}


def row(name, figures):
    print("| %s | %s |" % (name, " | ".join("%.4g" % figures[c] for c in COLUMNS.values())), flush=True)


def measure(cluster, args):
    kill, stop, go = signal.SIGKILL, signal.SIGSTOP, signal.SIGCONT
    few = max(1, args.streams // 10)
    short = min(0.5, args.minutes)

    print("| players | %s |\n|---|%s" % (" | ".join(COLUMNS), "---|" * len(COLUMNS)))
    row("%d" % few, play(cluster, few, short))
    cluster.signal(kill, "n1")
    cluster.signal(stop, "n2")
    row("%d, just after one node was killed and one frozen" % few, play(cluster, few, short))
    cluster.signal(go, "n2")
    cluster.start_nodes()
    row("%d" % (3 * args.streams), play(cluster, 3 * args.streams, short))
    row("%d for %g minutes; two nodes killed, later two frozen" % (args.streams, args.minutes),
        play(cluster, args.streams, args.minutes,
             [(0.15, lambda: cluster.signal(kill, "n1")), (0.25, lambda: cluster.signal(kill, "n2")),
              (0.4, cluster.start_nodes), (0.55, lambda: cluster.signal(stop, "n3")),
              (0.65, lambda: cluster.signal(stop, "n4")), (0.75, lambda: cluster.signal(go, "n3", "n4"))]))
    for policy in ("smart", "naive"):
        cluster.stop()
        cluster.start(policy)
        cluster.fault("degraded", "n1", "n2")
        row("%d, two nodes degraded, `read-policy=%s`" % (few, policy), play(cluster, few, short))
        cluster.fault("clear", "n1", "n2")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", metavar="DIR")
    parser.add_argument("--streams", type=int, default=100)
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--films", type=int, default=50)
    args = parser.parse_args()
    folder = os.path.abspath(args.folder) + "/playback-%d" % os.getpid()
    os.makedirs(folder)
    cluster = Cluster(folder)
    try:
        cluster.start()
        print("making %d films" % args.films, file=sys.stderr)
        cluster.films(args.films, args.minutes)
        measure(cluster, args)
    finally:
        subprocess.run([program, "umount", cluster.mount], check=False)
        subprocess.run([program, "down", "--dir", cluster.folder], check=False)
        shutil.rmtree(folder)


if __name__ == "__main__":
    started = time.monotonic()
    main()
    print("%.0f s" % (time.monotonic() - started), file=sys.stderr)
