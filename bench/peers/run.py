#!/usr/bin/env python3
"""Compares V-Stack with other file systems in interleaved rounds, and prints two tables of docs/PERFORMANCE.md.

Run it as root on an idle machine. In each round, every file system is set up in an empty directory below DIRECTORY,
in its own mount, network and PID namespaces. `tests/tools/deps.sh bench peers` installs all of them except SeaweedFS.
VSTACKFS and WEED name the programs of V-Stack (default: build/release/vstackfs) and SeaweedFS (default: weed)."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

import workloads as w

HERE = Path(__file__).resolve().parent
OURS = {"tls": "V-Stack", "cluster": "without TLS", "single": "TLS, one replica", "embedded": "V-Stack"}
TITLES = {**OURS, "gluster": "GlusterFS", "moosefs": "MooseFS", "seaweedfs": "SeaweedFS", "mergerfs": "mergerfs"}


class Row(NamedTuple):
    figure: str
    title: str
    is_lower_better: bool = False


# The ratio compares the first column of a table with the best one that is not V-Stack.
TABLES = {
    ("tls", "cluster", "single", "gluster", "moosefs", "seaweedfs"): [
        Row("read", "cold sequential read, MB/s"),
        Row("read_cpu", "CPU for it, s/GiB", True),
        Row("write", "durable write, MB/s"),
        Row("random", "random 128 KiB reads per second"),
        Row("seek_p99", "1 MiB seek, p99, ms", True),
        Row("seek_p99_worst", "the same in the worst of a round's four runs", True),
        Row("readers", "100 readers: MB/s"),
        Row("readers_cpu", "CPU for them, s/GiB", True),
        Row("readers_fairness", "100 readers: slowest / fastest"),
        Row("readers_longest", "100 readers: longest read, ms", True),
        Row("small", "small files with `fsync`, per second"),
        Row("stat_first", "first `stat`, µs", True),
        Row("stat_again", "repeated `stat`, µs", True),
    ],
    ("embedded", "mergerfs"): [
        Row("read", "cold sequential read, MB/s"),
        Row("random", "random 128 KiB reads per second"),
        Row("uploads", "ten uploads at once, MB/s"),
        Row("small", "small files with `fsync`, per second"),
    ],
}


# The end of these namespaces stops the daemons and removes the mount. The shell is process 1, and reaps the daemons.
ISOLATED = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
            "sh", "-c", 'ip link set lo up && "$@"; exit', "-"]


def peer(name: str, directory: Path, *actions: str) -> None:
    with open(directory / "peer.log", "a") as log:
        for action in actions:
            if subprocess.run([HERE / "peer.sh", name, action, directory], stdout=log, stderr=log).returncode != 0:
                sys.exit(f"{name}: {action} failed:\n{(directory / 'peer.log').read_text()[-2000:]}")


def measure(name: str, directory: Path, sources: Path, size_mib: int) -> w.Figures:
    """Runs inside the namespaces of ISOLATED."""
    peer(name, directory, "start", "mount")
    subject = w.Subject(directory / "mnt", sources, size_mib, lambda: peer(name, directory, "umount", "mount"))
    middle = [w.uploads] if name in ("embedded", "mergerfs") else [w.seek, w.readers]
    figures: w.Figures = {}
    for workload in [w.write, w.read, w.random, *middle, w.small]:
        figures.update(workload(subject))
    return figures


def measure_isolated(name: str, parent: Path, sources: str, size_mib: int) -> w.Figures:
    with tempfile.TemporaryDirectory(prefix=f"{name}.", dir=parent) as directory:
        output = subprocess.check_output(
            [*ISOLATED, sys.executable, __file__, directory, "--size", str(size_mib), "--inside", name, sources],
            stdin=subprocess.DEVNULL)
    return dict(json.loads(output))


def short(value: float) -> str:
    return f"{value:.0f}" if value >= 100 else f"{value:.2g}" if value < 10 else f"{value:.3g}"


def median_and_range(values: list[float]) -> str:
    median = short(statistics.median(values))
    return median if min(values) == max(values) else f"{median} ({short(min(values))}-{short(max(values))})"


def print_table(names: list[str], rows: list[Row], rounds: dict[str, list[w.Figures]]) -> None:
    print(f"\n| | {' | '.join(TITLES[name] for name in names)} | ratio |")
    print("|---" * (len(names) + 2) + "|")
    for row in rows:
        columns = [[figures[row.figure] for figures in rounds[name]] for name in names]
        ours = statistics.median(columns[0])
        theirs = [statistics.median(column) for name, column in zip(names, columns) if name not in OURS]
        best = min(theirs) if row.is_lower_better else max(theirs)
        ratio = f"{ours / best:.2f}" if best > 0 else ""
        print(f"| {row.title} | {' | '.join(median_and_range(column) for column in columns)} | {ratio} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="on the disk to measure; needs four times --size")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--size", type=int, default=1024, help="of the large file, in MiB (100 to 2047)")
    parser.add_argument("--without", nargs="+", default=[], choices=list(TITLES), help="file systems to leave out")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    args = parser.parse_args()
    directory = args.directory.resolve()
    if os.geteuid() != 0 or not directory.is_dir() or args.rounds < 1 or not w.READERS <= args.size < 2048:
        parser.error("needs root, an existing directory, at least one round, and a size within its range")
    if args.inside:
        print(json.dumps(measure(args.inside[0], directory, Path(args.inside[1]), args.size)))
        return
    os.environ.setdefault("VSTACKFS", str(HERE.parent.parent / "build/release/vstackfs"))
    rounds: dict[str, list[w.Figures]] = {name: [] for name in TITLES if name not in args.without}
    with tempfile.TemporaryDirectory(dir="/dev/shm") as sources:
        w.make_sources(Path(sources), args.size)
        for n in range(args.rounds):
            for name, results in rounds.items():
                results.append(measure_isolated(name, directory, sources, args.size))
                print(f"round {n + 1}: {name}: {json.dumps(results[-1])}", file=sys.stderr)
    for names, rows in TABLES.items():
        if names[0] in rounds and any(name in rounds and name not in OURS for name in names):
            print_table([name for name in names if name in rounds], rows, rounds)


if __name__ == "__main__":
    main()
