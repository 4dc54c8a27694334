#!/usr/bin/env python3
"""Finds how many simulated players V-Stack and other file systems can serve, and prints a table of docs/PERFORMANCE.md.

Run it as root on an idle machine; see run.py for the setup. In a trial, the players start within 3 s on a new mount
with empty caches, and each watches its own video of 2 Mbit/s for 30 s. They are served if 99 % start within 2 s and
none stalls. The search doubles their number, up to 1,000, and then bisects.
DIRECTORY needs 26 MB for each player."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from run import HERE, ISOLATED, peer, short
from workloads import Figures

TITLES = {"mergerfs": "mergerfs", "moosefs": "MooseFS", "embedded": "V-Stack embedded",
          "tls": "V-Stack cluster with TLS"}
KILLED = "the same with two nodes killed beforehand"
COLUMNS = {"streams": "players", "start_median_ms": "start, median, ms", "start_p99_ms": "start, p99, ms",
           "machine_cpu_s_per_gib": "CPU, s/GiB"}
BITRATE, MINUTES = "2M", "0.5"
START_P99_MS_MAX = 2000
PLAYERS_MAX = 1000  # of `vstackfs bench`
PRECISION = 0.1  # The search ends when a trial has failed with at most this share more players.


def bench(directory: Path, *arguments: str | Path) -> Figures:
    output = subprocess.check_output(
        [os.environ["VSTACKFS"], "bench", directory, "--bitrate", BITRATE, "--json", *arguments])
    (figures,) = json.loads(output)["tests"].values()
    return dict(figures)


def make_video(directory: Path) -> Path:
    """The video is long enough for a trial and a player's buffer."""
    directory.mkdir()
    bench(directory, "write", "--size", "9M", "--keep")
    (video,) = directory.glob("vstack-bench-*/*")
    return video


def is_served(figures: Figures) -> bool:
    return figures["rebuffers"] == 0 and figures["start_p99_ms"] <= START_P99_MS_MAX


def find_capacity(trial: Callable[[int], Figures], first: int) -> Figures:
    """Returns the figures of the largest trial whose players were served."""
    best: Figures = dict.fromkeys(COLUMNS, 0)
    served, too_many, players = 0, None, first
    while served < PLAYERS_MAX and (too_many is None or too_many - served > max(PRECISION * served, 1)):
        figures = trial(players)
        if is_served(figures):
            served, best = players, figures
        else:
            too_many = players
        players = min(2 * served, PLAYERS_MAX) if too_many is None else (served + too_many) // 2
    return best


def kill_two_nodes(directory: Path) -> None:
    for node in json.loads((directory / "data/cluster.json").read_text())["nodes"][:2]:
        os.kill(node["pid"], signal.SIGKILL)


def print_row(title: str, figures: Figures) -> None:
    print(f"| {title} | {' | '.join(short(figures[column]) for column in COLUMNS)} |", flush=True)


def measure(name: str, directory: Path, first: int) -> None:
    """Runs inside the namespaces of ISOLATED."""
    source = make_video(directory / "source")

    def trial(players: int) -> Figures:
        videos = [directory / f"mnt/{n}{source.suffix}" for n in range(players)]
        for video in videos:
            if not video.exists():
                shutil.copyfile(source, video)
        peer(name, directory, "umount", "mount")
        figures = bench(directory / "mnt", "play", "--streams", str(players), "--minutes", MINUTES, "--file", *videos)
        print(name, {key: round(figures[key], 1) for key in [*COLUMNS, "rebuffers"]}, file=sys.stderr)
        return figures

    peer(name, directory, "start", "mount")
    healthy = find_capacity(trial, first)
    print_row(TITLES[name], healthy)
    if name == "tls":
        kill_two_nodes(directory)
        print_row(KILLED, find_capacity(trial, max(int(healthy["streams"]), 1)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="on the disk to measure")
    parser.add_argument("--streams", type=int, default=400, help="players of the first trial")
    parser.add_argument("--without", nargs="+", default=[], choices=list(TITLES), help="file systems to leave out")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if os.geteuid() != 0 or not args.directory.is_dir() or not 1 <= args.streams <= PLAYERS_MAX:
        parser.error("needs root, an existing directory, and 1 to 1,000 players")
    if args.inside:
        measure(args.inside, args.directory, args.streams)
        return
    os.environ.setdefault("VSTACKFS", str(HERE.parent.parent / "build/release/vstackfs"))
    print(f"| | {' | '.join(COLUMNS.values())} |\n{'|---' * (len(COLUMNS) + 1)}|", flush=True)
    for name in (name for name in TITLES if name not in args.without):
        with tempfile.TemporaryDirectory(prefix=f"{name}.", dir=args.directory.resolve()) as directory:
            subprocess.run([*ISOLATED, sys.executable, __file__, directory, f"--streams={args.streams}",
                            f"--inside={name}"], stdin=subprocess.DEVNULL, check=True)


if __name__ == "__main__":
    main()
