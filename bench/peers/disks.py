#!/usr/bin/env python3
"""Compares V-Stack with mergerfs on five equally slow disks, and prints a table of docs/PERFORMANCE.md.

Run it as root on an idle machine; see run.py for the setup. Each disk is ext4 on a loop device, which
tests/e2e/slow_disk.c throttles. V-Stack's metadata is directly in DIRECTORY, as on a system disk. DIRECTORY needs
44 MiB for each of --videos, and 10 GiB more. It also needs ffmpeg and strace."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from run import HERE, ISOLATED, Row, peer, print_table
from workloads import MIB, Figures, copy_durably

SYSTEMS = ["embedded", "mergerfs"]
DISKS = 5
READ_AHEAD_KIB = 128  # of a SATA disk on Debian 12
LARGE_MIB = 512
SCANNED_MIB, HEAD_BYTES, TAIL_BYTES, PIECE_BYTES = 8, MIB, 64 << 10, 32 << 10
SCANNERS = 4
PLAYERS, PLAYED_VIDEOS, BITRATE, PLAY_MINUTES = 10, 3, "25M", 0.25
ROWS = [
    Row("read", "one reader, MB/s"),
    Row("write", "one writer with `fsync`, MB/s"),
    Row("players_start", "ten players of three videos: start, median, ms", True),
    Row("players_stalls", "ten players: stalls", True),
    Row("videos", "scan of videos, per second"),
    Row("videos_seeks", "seeks per video", True),
    Row("videos_together", "the same with four scanners, per second"),
    Row("others", "scan of other files, per second"),
    Row("others_seeks", "seeks per file", True),
    Row("others_together", "the same with four scanners, per second"),
    Row("beside_start", "a player during the scan: start, ms", True),
    Row("beside_stalls", "a player during the scan: stalls", True),
]


class Scan(NamedTuple):
    files: list[Path]
    reads: list[tuple[int, int]]  # the offsets and lengths for each file


def run(*command: object) -> str:
    return subprocess.check_output([str(word) for word in command], text=True)


def disks_of(directory: Path) -> list[Path]:
    return [directory / f"d{n}" for n in range(1, DISKS + 1)]


def block_device(disk: Path) -> Path:
    device = disk.stat().st_dev
    return Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}")


def count_seeks(directory: Path) -> int:
    return sum(int(os.getxattr(disk.with_suffix(".slow"), "user.seeks")) for disk in disks_of(directory))


@contextlib.contextmanager
def mounted(name: str, directory: Path, throttle: tuple[int, int] | None) -> Iterator[None]:
    """Mounts the disks and the file system, so that all their caches are empty. `throttle` is (MB/s, ms per seek)."""
    with contextlib.ExitStack() as stack:
        for disk in disks_of(directory):
            image = disk.with_suffix(".img")
            if throttle:
                slow = disk.with_suffix(".slow")
                slow.touch()
                run(directory.parent / "slow_disk", image, *throttle, slow)
                stack.callback(run, "umount", "--lazy", slow)  # The loop device lets go of it a moment later.
                image = slow
            # The kernel's prefetch would add hundreds of seeks to the first seconds.
            run("mount", "-o", "loop,noatime,no_prefetch_block_bitmaps", image, disk)
            stack.callback(run, "umount", disk)
            read_ahead = block_device(disk) / "queue/read_ahead_kb"
            stack.callback(read_ahead.write_text, read_ahead.read_text())
            read_ahead.write_text(str(READ_AHEAD_KIB))
        peer(name, directory, "mount")
        stack.callback(peer, name, directory, "umount")
        yield


def play(directory: Path, streams: int, *options: object) -> Figures:
    output = run(os.environ["VSTACKFS"], "bench", directory / "mnt", "play", "--streams", streams, "--bitrate", BITRATE,
                 "--json", *options)
    return dict(json.loads(output)["tests"]["play"])


def play_stored(directory: Path, streams: int) -> Figures:
    videos = sorted(directory.glob("mnt/vstack-bench-*/*"))
    return play(directory, streams, "--minutes", PLAY_MINUTES, "--file", *videos)


def prepare(name: str, directory: Path, videos: int) -> None:
    """Makes the disks, and fills them at full speed."""
    for disk in disks_of(directory):
        disk.mkdir()
        run("truncate", "-s", "100G", disk.with_suffix(".img"))
        run("mkfs.ext4", "-q", "-T", "largefile", "-J", "size=64", "-E", "lazy_itable_init=0", disk.with_suffix(".img"))
    with mounted(name, directory, None):
        play(directory, PLAYED_VIDEOS, "--minutes", 2 * PLAY_MINUTES, "--keep")
        (directory / "mnt/others").mkdir()
        (directory / "mnt/videos").mkdir()
        content = (directory.parent / "large").read_bytes()[:SCANNED_MIB * MIB]
        for n in range(videos):
            (directory / f"mnt/others/{n:05d}.bin").write_bytes(n.to_bytes(8, "big") + content[8:])
            shutil.copyfile(directory.parent / "video.mp4", directory / f"mnt/videos/{n:05d}.mp4")


def make_video(video: Path) -> None:
    """Makes an MP4 file of about 8 MiB with its index at the end, and records what ffprobe reads of it."""
    run("ffmpeg", "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=640x360:duration=16",
        "-f", "lavfi", "-i", "sine=duration=16", "-vf", "noise=alls=20:allf=t", "-preset", "ultrafast", "-g", 50,
        "-b:v", "4M", video)
    run("strace", "-o", video.with_suffix(".trace"), "-s", 0, "-e", "trace=read,lseek", "-P", video,
        "ffprobe", "-v", "error", video)


def scan_of_videos(directory: Path) -> Scan:
    """Repeats the reads of ffprobe, whose own start would take longer than they do."""
    trace = (directory.parent / "video.trace").read_text()
    reads, offset = [], 0
    for call, result in re.findall(r"^(read|lseek)\(.*= (\d+)$", trace, re.MULTILINE):
        if call == "read":
            reads.append((offset, int(result)))
        offset = offset + int(result) if call == "read" else int(result)
    if not reads:
        sys.exit("disks: strace has recorded no read of ffprobe")
    return Scan(sorted((directory / "mnt/videos").iterdir()), reads)


def scan_of_others(directory: Path) -> Scan:
    """Reads the head and the tail of files that are no videos, so that V-Stack cannot know these ranges in advance."""
    size = SCANNED_MIB * MIB
    offsets = [*range(0, HEAD_BYTES, PIECE_BYTES), *range(size - TAIL_BYTES, size, PIECE_BYTES)]
    return Scan(sorted((directory / "mnt/others").iterdir()), [(offset, PIECE_BYTES) for offset in offsets])


def read_file(path: Path, reads: list[tuple[int, int]]) -> None:
    with path.open("rb", buffering=0) as file:
        for offset, length in reads:
            os.pread(file.fileno(), length, offset)


def scan_until(scan: Scan, stop: threading.Event) -> None:
    for path in scan.files:
        if not stop.is_set():
            read_file(path, scan.reads)


def files_per_s(files: list[Path], reads: list[tuple[int, int]], scanners: int) -> float:
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(scanners) as pool:
        list(pool.map(lambda path: read_file(path, reads), files))
    return len(files) / (time.monotonic() - began)


def measure_writer(directory: Path) -> Figures:
    return {"write": copy_durably([(directory.parent / "large", directory / "mnt/large.bin")])}


def measure_reader(directory: Path) -> Figures:
    began = time.monotonic()
    run("dd", f"if={directory}/mnt/large.bin", "of=/dev/null", "bs=1M", "status=none")
    rate = LARGE_MIB * MIB / 1e6 / (time.monotonic() - began)
    run("cmp", directory.parent / "large", directory / "mnt/large.bin")
    (directory / "mnt/large.bin").unlink()
    return {"read": rate}


def measure_players(directory: Path) -> Figures:
    figures = play_stored(directory, PLAYERS)
    return {"players_start": figures["start_median_ms"], "players_stalls": figures["rebuffers"]}


def measure_scans(directory: Path) -> Figures:
    """One scanner reads the first half of the files, and several read the second."""
    figures: Figures = {}
    for name, (files, reads) in {"videos": scan_of_videos(directory), "others": scan_of_others(directory)}.items():
        half, seeks_before = len(files) // 2, count_seeks(directory)
        figures[name] = files_per_s(files[:half], reads, 1)
        figures[f"{name}_seeks"] = (count_seeks(directory) - seeks_before) / half
        figures[f"{name}_together"] = files_per_s(files[half:], reads, SCANNERS)
    return figures


def measure_player_beside_scan(directory: Path) -> Figures:
    stop = threading.Event()
    scanner = threading.Thread(target=scan_until, args=(scan_of_others(directory), stop))
    scanner.start()
    try:
        figures = play_stored(directory, 1)
        if not scanner.is_alive():
            sys.exit("disks: the scan ended before the playback; use more --videos")
    finally:
        stop.set()
        scanner.join()
    return {"beside_start": figures["start_median_ms"], "beside_stalls": figures["rebuffers"]}


def measure(name: str, directory: Path, throttle: tuple[int, int]) -> Figures:
    figures: Figures = {}
    for workload in [measure_writer, measure_reader, measure_players, measure_scans, measure_player_beside_scan]:
        with mounted(name, directory, throttle):
            figures.update(workload(directory))
    print(name, figures, file=sys.stderr, flush=True)
    return figures


def compare(directory: Path, videos: int, rounds: int, throttle: tuple[int, int]) -> None:
    """Runs inside the namespaces of ISOLATED."""
    run("gcc", "-std=gnu23", "-O2", "-o", directory / "slow_disk", HERE / "../../tests/e2e/slow_disk.c",
        *shlex.split(run("pkg-config", "--cflags", "--libs", "fuse3")))
    run("openssl", "rand", "-out", directory / "large", LARGE_MIB * MIB)
    make_video(directory / "video.mp4")
    results: dict[str, list[Figures]] = {name: [] for name in SYSTEMS}
    for name in SYSTEMS:
        (directory / name).mkdir()
        prepare(name, directory / name, videos)
    for _ in range(rounds):
        for name in SYSTEMS:
            results[name].append(measure(name, directory / name, throttle))
    print_table(SYSTEMS, ROWS, results)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="on a fast disk")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--videos", type=int, default=400, help="of each scan")
    parser.add_argument("--mb-per-s", type=int, default=40, help="of each disk; low, so that the CPU is no limit")
    parser.add_argument("--seek-ms", type=int, default=12)
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if os.geteuid() != 0 or not args.directory.is_dir() or min(args.rounds, args.videos // 2, args.mb_per_s) < 1:
        parser.error("needs root, an existing directory, and positive numbers")
    if args.inside:
        compare(args.inside, args.videos, args.rounds, (args.mb_per_s, args.seek_ms))
        return
    os.environ.setdefault("VSTACKFS", str(HERE.parent.parent / "build/release/vstackfs"))
    with tempfile.TemporaryDirectory(dir=args.directory.resolve()) as directory:
        subprocess.run([*ISOLATED, sys.executable, __file__, *sys.argv[1:], f"--inside={directory}"],
                       stdin=subprocess.DEVNULL, check=True)


if __name__ == "__main__":
    main()
