#!/usr/bin/env python3
"""Measures how a library behaves on hard disks, with ext4 on loop devices, and prints a table.

    sudo bench/hard_disks.py [--dir DIR] [--videos 200] [--unit-mib 32] [--only loss,wake,unequal,few]

VSTACKFS names the program (default: build/release/vstackfs), which may be of an earlier version. The run takes a few
minutes and 3 GB below DIR. All results are counts, so a busy machine does not change them."""

import argparse
import contextlib
import errno
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

MIB = 1 << 20
PATIENCE_S = 300
QUIET_S = 7  # longer than the delay of any job that a start or a read causes
SAMPLES = 3
PIECES = 40  # as many chunks as a video of 160 MiB has
HOLE_BYTES = 72 << 10
PROGRAM = os.path.abspath(os.environ.get("VSTACKFS", Path(__file__).parent.parent / "build/release/vstackfs"))


def run(*command: object, allowed: tuple[int, ...] = (0,)) -> subprocess.CompletedProcess[str]:
    words = [str(word) for word in command]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_S)
    if done.returncode not in allowed:
        sys.exit(f"hard_disks: {' '.join(words)}: exit code {done.returncode}: {done.stderr}")
    return done


def row(what: str, result: str) -> None:
    print(f"| {what} | {result} |", flush=True)


class Disk:
    """A file system with exactly `free_bytes` of free space."""

    def __init__(self, path: Path, free_bytes: int) -> None:
        self.path, self.image, self.node = path, path.with_suffix(".img"), path / "node"
        path.mkdir()
        run("truncate", "-s", free_bytes * 103 // 100 + 8 * MIB, self.image)
        run("mkfs.ext4", "-q", "-b", 4096, "-m", 0, "-N", 1024, "-O", "^has_journal,^resize_inode",
            "-E", "lazy_itable_init=0", self.image)
        self.attach()
        self.node.mkdir()
        os.setxattr(self.node, "user.vstack.disk", b"hdd")
        run("fallocate", "-l", shutil.disk_usage(path).free - free_bytes, path / "filler")

    def attach(self) -> None:
        run("mount", "-o", "loop,noatime", self.image, self.path)

    def detach(self) -> None:
        if self.path.is_mount():
            run("umount", "-l", self.path)

    def sectors(self) -> int:
        """Return how many were read and written, including those that were still in the page cache."""
        run("sync", "-f", self.path)
        device = self.path.stat().st_dev
        fields = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()
        return int(fields[2]) + int(fields[6])

    def drop_cache(self) -> None:
        for path in self.node.rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError), path.open("rb") as f:
                os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Library:
    def __init__(self, directory: Path, has_cache: bool) -> None:
        self.options = ["--cache-dir", directory / "ssd", "--cache-size", "1G"] if has_cache else []
        self.data, self.root = directory / "data", directory / "mount"
        self.disks: list[Disk] = []
        self.is_mounted = False
        self.root.mkdir()

    def mount(self, *options: object) -> None:
        run(PROGRAM, "--repair-after", 86400, *self.options, *options, "--data", self.data, self.root)
        self.is_mounted = True

    def unmount(self) -> None:
        if self.is_mounted:
            run(PROGRAM, "umount", "--force", self.root)
        self.is_mounted = False

    def report(self, command: str) -> Any:
        return json.loads(run(PROGRAM, command, "--json", self.root, allowed=(0, 3, 4)).stdout)

    def configure(self, *settings: str) -> bool:
        return run(PROGRAM, "redundancy", "config", *settings, "--mount", self.root, allowed=(0, 1)).returncode == 0

    def count_intact(self, content: bytes, lost: list[Disk]) -> int:
        """Count the videos that have this content while the disks `lost` are missing."""
        self.unmount()
        for disk in lost:
            disk.detach()
        self.mount("-o", "ro")
        intact = 0
        for path in self.root.glob("*.mkv"):
            with contextlib.suppress(OSError):
                intact += path.read_bytes() == content
        self.unmount()
        for disk in lost:
            disk.attach()
        return intact

    def await_quiet(self) -> None:
        deadline = time.monotonic() + PATIENCE_S
        before: list[int] = []
        while (now := [disk.sectors() for disk in self.disks]) != before:
            if time.monotonic() > deadline:
                sys.exit("hard_disks: the disks of an idle library do not come to rest")
            before = now
            time.sleep(QUIET_S)

    def count_touched(self, *command: object) -> int:
        before = [disk.sectors() for disk in self.disks]
        for disk in self.disks:
            disk.drop_cache()
        run(*command)
        time.sleep(1)  # Prefetching may go on after the command.
        return sum(disk.sectors() != sectors for disk, sectors in zip(self.disks, before))


@contextlib.contextmanager
def new_library(work: Path, sizes: list[int], has_cache: bool = False) -> Iterator[Library]:
    with tempfile.TemporaryDirectory(dir=work) as name:
        library = Library(Path(name), has_cache)
        try:
            for number, size in enumerate(sizes):
                library.disks.append(Disk(Path(name, f"disk{number}"), size))
            library.mount(*(word for disk in library.disks for word in ("--disk", disk.node)))
            yield library
        finally:
            library.unmount()
            for disk in library.disks:
                disk.detach()


def make_video(path: Path) -> Path:
    """Make one minute at 6 Mbit/s."""
    clip = path.with_name("clip.mkv")
    run("ffmpeg", "-y", "-f", "lavfi", "-i", "testsrc2=size=640x360:duration=10", "-f", "lavfi", "-i", "sine=d=10",
        "-vf", "noise=alls=40:allf=t", "-c:v", "libx264", "-preset", "ultrafast", "-b:v", "6M", "-g", 50, clip)
    run("ffmpeg", "-y", "-stream_loop", 5, "-i", clip, "-c", "copy", path)
    return path


def measure_loss(work: Path, args: argparse.Namespace) -> None:
    """Sparse files stand in for the videos: a hole ends a chunk, so they have many chunks in few bytes."""
    piece = os.urandom(8192)
    content = bytes(HOLE_BYTES).join([piece] * PIECES)
    with new_library(work, [args.videos * PIECES * len(piece) + 256 * MIB] * 12) as library:
        for number in range(args.videos):
            with (library.root / f"{number}.mkv").open("wb", buffering=0) as f:
                for offset in range(0, len(content), len(piece) + HOLE_BYTES):
                    os.pwrite(f.fileno(), piece, offset)
        chunks = library.report("df")["chunks"] // args.videos
        intact = [library.count_intact(content, library.disks[first::4]) for first in range(4)]
    row(f"videos intact after losing 3 of 12 disks ({chunks} chunks each; worst of 4 sets of disks)",
        f"{min(intact)} of {args.videos} ({100 * min(intact) / args.videos:.0f} %)")


def measure_wake(work: Path, args: argparse.Namespace) -> None:
    """Each sample reads a copy of its own, which no cache has."""
    video = make_video(work / "minute.mkv")
    for has_cache in False, True:
        with new_library(work, [512 * MIB] * 12, has_cache) as library:
            paths = [library.root / f"{number}.mkv" for number in range(SAMPLES * (1 if has_cache else 2))]
            for path in paths:
                shutil.copyfile(video, path)
            library.await_quiet()
            library.unmount()
            library.mount()
            library.await_quiet()
            probes = [library.count_touched("ffprobe", path) for path in paths[:SAMPLES]]
            plays = [library.count_touched("ffmpeg", "-i", path, "-c", "copy", "-f", "null", "-")
                     for path in paths[SAMPLES:]]
        for what, counts in ("one playback", plays), ("`ffprobe` of one video", probes):
            if counts:
                row(f"hard disks of 12 touched by {what}{', with `--cache-dir` on an SSD' if has_cache else ''}",
                    f"{statistics.median(counts)} (median of {', '.join(map(str, counts))})")


def measure_unequal(work: Path, args: argparse.Namespace) -> None:
    unit = args.unit_mib * MIB
    content = os.urandom(unit // 4)
    with new_library(work, [units * unit for units in (20, 20, 20, 4, 4)]) as library:
        predicted = shutil.disk_usage(library.root).free
        stored = 0
        try:
            while True:
                (library.root / f"{stored}.bin").write_bytes(content)
                stored += len(content)
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
        tolerates = library.report("status")["tolerates"]["disks"]
    row("units that fit on disks of 20, 20, 20, 4 and 4",
        f"{stored / unit:.1f}; `df` predicted {predicted / unit:.1f}; {tolerates} disks may fail")


def measure_few(work: Path, args: argparse.Namespace) -> None:
    content = os.urandom(24 * MIB)
    for count in 3, 4:
        scheme = f"rs:{count - 1}+1"
        with new_library(work, [256 * MIB] * count) as library:
            consent = ("allowed without confirmation" if library.configure(f"cold={scheme}") else
                       "allowed after confirmation" if library.configure(f"cold={scheme}", "single_parity=yes") else
                       "refused")
            (library.root / "video.mkv").write_bytes(content)
            overhead = library.report("df")["used_bytes"] / len(content)
            stored_as = os.getxattr(library.root / "video.mkv", "user.vstack.stored_as").decode()
            survived = sum(library.count_intact(content, [disk]) for disk in library.disks)
        row(f"{count} disks", f"`{scheme}` {consent}; `{stored_as}` takes {overhead:.2f} times the size; "
            f"intact after {survived} of {count} single losses")


def main() -> None:
    parts = {"loss": measure_loss, "wake": measure_wake, "unequal": measure_unequal, "few": measure_few}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dir", default="/var/tmp", help="where the disk images are made")
    parser.add_argument("--videos", type=int, default=200, help="for the loss of three disks")
    parser.add_argument("--unit-mib", type=int, default=32, help="for the unequal disks")
    parser.add_argument("--only", default=",".join(parts), help="the measurements to make")
    args = parser.parse_args()
    if not set(args.only.split(",")) <= set(parts):
        parser.error(f"--only takes some of {','.join(parts)}")
    if os.geteuid() != 0:
        sys.exit("hard_disks: needs root, to mount loop devices")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    os.environ["VSTACK_MIN_TIMEOUT"] = "60"  # A busy machine is no failed disk.
    print(f"| measurement | {run(PROGRAM, '--version').stdout.splitlines()[0]} |\n|---|---|", flush=True)
    with tempfile.TemporaryDirectory(prefix="vstack-hard-disks.", dir=args.dir) as work:
        for name in args.only.split(","):
            parts[name](Path(work).resolve(), args)


if __name__ == "__main__":
    main()
