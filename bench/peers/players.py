#!/usr/bin/env python3
"""Runs many simulated players on V-Stack and other file systems, and prints a table of docs/PERFORMANCE.md.

Run it as root on an idle machine; see run.py for the setup. Each player has its own video of 2 Mbit/s and watches it
for 30 s. A last round of the cluster kills two nodes after 10 s. DIRECTORY needs 26 MB for each player."""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from run import HERE, ISOLATED, median_and_range, peer
from workloads import Figures

TITLES = {"plain": "no FUSE", "mergerfs": "mergerfs", "embedded": "V-Stack embedded", "cluster": "V-Stack cluster",
          "tls": "cluster with TLS", "moosefs": "MooseFS"}
KILLED = "cluster, two nodes killed"
KILL_AFTER_S = 10
COLUMNS = {"rebuffers": "stalls", "start_median_ms": "start, median, ms", "start_p99_ms": "start, p99, ms",
           "mb_per_s": "played, MB/s", "machine_cpu_s_per_gib": "CPU, s/GiB"}


def kill_two_nodes(bench: "subprocess.Popen[bytes]", directory: Path, streams: int) -> None:
    while bench.poll() is None and len(os.listdir(f"/proc/{bench.pid}/task")) < streams:  # a thread for each player
        time.sleep(0.1)
    time.sleep(KILL_AFTER_S)
    for node in json.loads((directory / "data/cluster.json").read_text())["nodes"][:2]:
        os.kill(node["pid"], signal.SIGKILL)


def play(directory: Path, streams: int, kills: bool = False) -> Figures:
    """The first call writes the videos, and later ones play them again."""
    videos = sorted(directory.glob("mnt/vstack-bench-*/*"))
    command: list[str | Path] = [os.environ["VSTACKFS"], "bench", directory / "mnt", "play", "--streams", str(streams),
                                 "--bitrate", "2M", "--minutes", "0.5", "--json", "--file" if videos else "--keep"]
    with subprocess.Popen([*command, *videos], stdout=subprocess.PIPE) as bench:
        if kills:
            kill_two_nodes(bench, directory, streams)
        output = bench.communicate()[0]
    if bench.returncode != 0:
        sys.exit(f"players: the benchmark failed: {output.decode()}")
    figures = json.loads(output)["tests"]["play"]
    print({column: figures[column] for column in COLUMNS}, file=sys.stderr)
    return dict(figures)


def print_row(title: str, rounds: list[Figures]) -> None:
    cells = [median_and_range([figures[column] for figures in rounds]) for column in COLUMNS]
    print(f"| {title} | {' | '.join(cells)} |", flush=True)


def measure(name: str, directory: Path, streams: int, rounds: int) -> None:
    """Runs inside the namespaces of ISOLATED."""
    results = []
    peer(name, directory, "start")
    for _ in range(rounds):
        peer(name, directory, "mount")
        results.append(play(directory, streams))
        peer(name, directory, "umount")
    print_row(TITLES[name], results)
    if name == "cluster":
        peer(name, directory, "mount")
        print_row(KILLED, [play(directory, streams, kills=True)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="on the disk to measure")
    parser.add_argument("--streams", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--without", nargs="+", default=[], choices=list(TITLES), help="file systems to leave out")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if os.geteuid() != 0 or not args.directory.is_dir() or args.rounds < 1:
        parser.error("needs root, an existing directory, and at least one round")
    if args.inside:
        measure(args.inside, args.directory, args.streams, args.rounds)
        return
    os.environ.setdefault("VSTACKFS", str(HERE.parent.parent / "build/release/vstackfs"))
    print(f"| | {' | '.join(COLUMNS.values())} |\n{'|---' * (len(COLUMNS) + 1)}|", flush=True)
    for name in (name for name in TITLES if name not in args.without):
        with tempfile.TemporaryDirectory(prefix=f"{name}.", dir=args.directory.resolve()) as directory:
            subprocess.run([*ISOLATED, sys.executable, __file__, directory, f"--streams={args.streams}",
                            f"--rounds={args.rounds}", f"--inside={name}"], stdin=subprocess.DEVNULL, check=True)


if __name__ == "__main__":
    main()
