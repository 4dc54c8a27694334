#!/usr/bin/env python3
"""What routine work costs in a large library on 12 disks; see docs/PERFORMANCE.md.

    bench/scale.py DIR [--chunks 1e5 1e6 1e7] [--records 2e4 1e5] [--salvages 1e6 1e7] [--file-chunks 1024]
                   [--small-files 1e5 1e6] [--wait 70] [--json]

Each library is built below DIR by scale_library, measured through a real mount, and removed. DIR needs about 1 KB for
each of --chunks and --salvages, and 45 KB for each of --records and --small-files. VSTACKFS names the program to
measure, and SCALE_LIBRARY the builder.
"""

import argparse
import json
import os
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

PROGRAM = os.environ.get("VSTACKFS", "build/release/vstackfs")
BUILDER = os.environ.get("SCALE_LIBRARY", "build/release/bench/scale_library")
EXTRACTOR = Path(__file__).resolve().parent.parent / "node/directory/vstack-extract.py"
DISKS = 12
ROUNDS = 5
IDLE_SHARE = 0.03  # of one core
LIMIT_S = 1800
MIB = 1 << 20
INLINE_BYTES, INLINE_BUDGET_BYTES = 64 << 10, 1 << 30
Figures = dict[str, float]


def run(*command: str | Path, codes: tuple[int, ...] = (0,)) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False)
    if done.returncode not in codes:
        sys.exit(f"scale: exit code {done.returncode} of {' '.join(map(str, command))}\n{done.stdout}{done.stderr}")
    return done.stdout


def wait_for(what: str, holds: Callable[[], bool], pause_s: float) -> None:
    end = time.monotonic() + LIMIT_S
    while not holds():
        if time.monotonic() > end:
            sys.exit(f"scale: waited {LIMIT_S} s for {what}")
        time.sleep(pause_s)


def proc_number(pid: int, file: str, name: str) -> int:
    lines = Path(f"/proc/{pid}/{file}").read_text().splitlines()
    return next((int(line.split()[1]) for line in lines if line.startswith(name + ":")), 0)


def is_running(pid: int) -> bool:
    try:
        state = Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0]
        return state != "Z" or len(os.listdir(f"/proc/{pid}/task")) > 1
    except (FileNotFoundError, ProcessLookupError):
        return False


class Library:
    def __init__(self, folder: Path, file_chunks: int) -> None:
        self.file_chunks = file_chunks
        self.folder, self.data, self.mount = folder, folder / "data", folder / "mount"
        self.disks = [folder / f"disk{n}" for n in range(1, DISKS + 1)]
        self.supervisor = self.worker = 0
        for path in (self.mount, *self.disks):
            path.mkdir()

    def build(self, *arguments: str, chunks: int) -> None:
        self.start(*(word for disk in self.disks for word in ("--disk", str(disk))))
        self.stop()
        run(BUILDER, *arguments, self.data, str(chunks), str(self.file_chunks))

    def evict(self) -> None:
        run("sync", "--file-system", self.folder)  # not the others, whose disks may sleep
        for path in self.folder.rglob("*"):
            if path.is_file():
                fd = os.open(path, os.O_RDONLY)
                os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
                os.close(fd)

    def start(self, *options: str) -> float:
        """Mount with none of the library in the page cache. Returns the seconds until a listing."""
        self.evict()
        began = time.monotonic()
        run(PROGRAM, "--data", self.data, *options, self.mount)
        os.listdir(self.mount)
        seconds = time.monotonic() - began
        self.supervisor = int((self.data / "lock").read_text())
        self.worker = int(run("pgrep", "-n", "-x", "-P", str(self.supervisor), "vstackfs-worker"))
        return seconds

    def stop(self) -> None:
        run(PROGRAM, "umount", self.mount)
        self.supervisor = 0

    def kill(self) -> None:
        for pid in (self.supervisor, self.worker):
            if is_running(pid):
                os.kill(pid, signal.SIGKILL)
        wait_for("the end of the mount", lambda: not is_running(self.supervisor) and not is_running(self.worker), 0.05)
        run("fusermount3", "-uz", self.mount, codes=(0, 1))
        self.supervisor = 0

    def cpu_s(self) -> float:
        """Of the mount and of all finished commands."""
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        process_clock = ~self.worker << 3 | 2  # as clock_getcpuclockid(3)
        return time.clock_gettime(process_clock) + children.ru_utime + children.ru_stime

    def cost_s(self, *command: str | Path) -> float:
        before = self.cpu_s()
        run(*command, codes=(0, 3))  # All disks share one device, which is "degraded".
        return self.cpu_s() - before

    def settle(self) -> None:
        def is_idle() -> bool:
            before = self.cpu_s()
            time.sleep(1)
            return self.cpu_s() - before < IDLE_SHARE and self.status().get("metadata_copy_lag_ms") == 0

        wait_for("an idle mount", is_idle, 0)

    def names(self) -> set[str]:
        return {f"{folder}/{name}" for folder, _, names in os.walk(self.mount) for name in names}

    def payload_bytes(self) -> int:
        nodes = json.loads((self.mount / ".vstack/status").read_text())["nodes"]
        return sum(int(node["fragment_bytes"]) for node in nodes)

    def status(self) -> dict[str, int]:
        """The numbers of the status report, with dotted names."""
        report: dict[str, object] = json.loads((self.mount / ".vstack/status").read_text())
        report |= {f"{k}.{name}": n for k, v in report.items() if isinstance(v, dict) for name, n in v.items()}
        return {name: n for name, n in report.items() if isinstance(n, int)}


def disk_bytes(folder: Path) -> int:
    return sum(path.stat().st_blocks * 512 for path in folder.rglob("*"))


def report_costs(lib: Library) -> Figures:
    commands: dict[str, tuple[str | Path, ...]] = {
        "`status`": (PROGRAM, "status", "--mount", lib.mount),
        "`df`": (PROGRAM, "df", "--mount", lib.mount),
        "metrics": ("cat", lib.mount / ".vstack/metrics"),
        "the page's report": ("cat", lib.mount / ".vstack/live"),
    }
    figures = {}
    for name, command in commands.items():
        costs = [1000 * lib.cost_s(*command) for _ in range(ROUNDS)]
        figures[f"CPU time of {name}, median, ms"] = statistics.median(costs)
        figures[f"CPU time of {name}, worst, ms"] = max(costs)
    return figures


def rename_bytes(lib: Library, wait_s: float) -> int:
    video = lib.mount / "folder0/video0.mkv"
    before = proc_number(lib.worker, "io", "write_bytes")
    video.rename(video.with_name("renamed.mkv")).rename(video)
    time.sleep(wait_s)
    return proc_number(lib.worker, "io", "write_bytes") - before


def measure_routine(lib: Library, chunks: int, wait_s: float) -> Figures:
    lib.build(chunks=chunks)
    lib.start()  # It stores the first metadata snapshot.
    lib.settle()
    lib.stop()
    figures = {"start, s": lib.start()}
    lib.settle()
    figures["CPU time of the mount until it is idle, s"] = time.clock_gettime(~lib.worker << 3 | 2)
    figures |= report_costs(lib)
    figures["written after two renames, KB"] = rename_bytes(lib, wait_s) / 1000
    began = time.monotonic()
    figures["CPU time of `fsck`, s"] = lib.cost_s(PROGRAM, "fsck", lib.mount)
    figures["`fsck`, chunks/s"] = chunks / (time.monotonic() - began)
    figures["memory of the mount, MiB"] = proc_number(lib.worker, "status", "RssAnon") / 1024
    figures["metadata, MiB"] = disk_bytes(lib.data / "meta") / MIB
    (lib.mount / "new.bin").write_bytes(os.urandom(32 * MIB))
    lib.kill()
    figures["start after `kill -9`, s"] = lib.start()
    lib.stop()
    return figures


def salvage(lib: Library, chunks: int, *options: str) -> Figures:
    sources = [word for disk in lib.disks for word in ("--from", str(disk))]
    command = [PROGRAM, "salvage", "--json", *options, *sources, "--into", str(lib.folder / "salvaged")]
    name = " ".join(("salvage", *options))
    lib.evict()
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    began, peak = time.monotonic(), 0
    with tempfile.TemporaryFile() as output, subprocess.Popen(command, stdout=output) as child:
        while child.poll() is None:
            peak = max(peak, proc_number(child.pid, "status", "RssAnon"))
            time.sleep(0.005)
        if child.returncode != 0:
            sys.exit(f"scale: exit code {child.returncode} of salvage")
        output.seek(0)
        records: int = json.load(output)["records_read"]
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu_s = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return {f"{name}, s": time.monotonic() - began,
            f"{name}, CPU time per chunk, µs": 1e6 * cpu_s / chunks,
            f"{name}, seeks per disk": records / DISKS,
            f"{name}, read per disk, MiB": (after.ru_inblock - before.ru_inblock) * 512 / MIB / DISKS,
            f"{name}, peak heap memory, MiB": peak / 1024}


def measure_salvage(lib: Library, chunks: int, _wait_s: float) -> Figures:
    lib.build("--for-salvage", chunks=chunks)
    lib.start()
    (lib.mount / "new.bin").write_bytes(os.urandom(32 * MIB))
    wait_for("a snapshot", lambda: lib.status().get("metadata_copy_lag_ms") == 0, 0.5)
    lib.stop()
    figures = salvage(lib, chunks)
    lib.evict()
    began = time.monotonic()
    run(EXTRACTOR, "--to", lib.folder / "extracted", "--only", "new.bin", *lib.disks)
    figures["`vstack-extract` of one file, s"] = time.monotonic() - began
    shutil.rmtree(lib.data / "meta")
    (lib.folder / "salvaged").rename(lib.data / "meta")
    seconds = lib.start()
    began = time.monotonic()
    (lib.mount / "newer.bin").write_bytes((lib.mount / "new.bin").read_bytes())
    figures["then from the mount until a file is copied, s"] = seconds + time.monotonic() - began
    wait_for("the count of the chunks", lambda: lib.status().get("chunks", 0) >= chunks, 0.2)
    figures["then from the mount until `status` has counted, s"] = seconds + time.monotonic() - began
    lib.kill()
    return figures


def measure_recovery(lib: Library, chunks: int, _wait_s: float) -> Figures:
    lib.build("--records", chunks=chunks)
    lib.start()
    lib.settle()
    lib.stop()
    figures = salvage(lib, chunks, "--full")
    shutil.rmtree(lib.disks[0])
    lib.start("--repair-after", "1")
    began = time.monotonic()
    wait_for("the repair to begin", lambda: lib.status().get("repair.chunks_healed", 0) > 0, 0.2)
    wait_for("the repair", lambda: lib.status().get("chunks_degraded") == 0, 0.2)
    wait_for("the count of its last batch", lambda: lib.status().get("repair.chunks_due") == 0, 0.01)
    healed = lib.status()["repair.chunks_healed"]
    figures["chunks repaired after the loss of one disk"] = healed
    figures["repair, chunks/s"] = healed / (time.monotonic() - began)
    figures["CPU time for each repaired chunk, µs"] = 1e6 * time.clock_gettime(~lib.worker << 3 | 2) / healed
    run(PROGRAM, "fsck", lib.mount)
    lib.stop()
    return figures


def measure_small_files(lib: Library, files: int, _wait_s: float) -> Figures:
    """The builder makes those on the nodes, without payloads. The others, up to the budget, are written."""
    written = min(files // 2, INLINE_BUDGET_BYTES // INLINE_BYTES)
    lib.file_chunks = 1
    lib.build(chunks=files - written)
    lib.start("-o", "ro")
    built_bytes = lib.payload_bytes()
    lib.stop()
    lib.start()
    for number in range(written):
        folder = lib.mount / f"frames{number // 1000}"
        folder.mkdir(exist_ok=True)
        (folder / f"{number}.jpg").write_bytes(os.urandom(INLINE_BYTES))
    lib.settle()
    figures = {"snapshot and log on the nodes, MiB": (lib.payload_bytes() - built_bytes) / MIB}
    names = lib.names()
    lib.stop()
    figures["metadata, MiB"] = disk_bytes(lib.data / "meta") / MIB
    shutil.rmtree(lib.data / "meta")
    lib.evict()
    began = time.monotonic()
    disk_options = [word for disk in lib.disks for word in ("--disk", str(disk))]
    run(PROGRAM, "recover", "--yes", "--data", lib.data, *disk_options)
    figures["`recover`, s"] = time.monotonic() - began
    lib.start()
    if changed := names ^ lib.names():
        sys.exit(f"scale: recover has changed {len(changed)} names, such as {changed.pop()}")
    lib.kill()
    return figures


def measure(args: argparse.Namespace, how: Callable[[Library, int, float], Figures], chunks: int) -> Figures:
    with tempfile.TemporaryDirectory(dir=args.dir, prefix="scale-") as folder:
        lib = Library(Path(folder).resolve(), args.file_chunks)
        try:
            return how(lib, chunks, args.wait)
        finally:
            if lib.supervisor:
                lib.kill()


def print_table(columns: dict[int, Figures]) -> None:
    if not columns:
        return
    print("| chunks | " + " | ".join(f"{chunks:,}" for chunks in columns) + " |\n|---|" + "---|" * len(columns))
    for row in next(iter(columns.values())):
        cells = (f"{column[row]:,.{1 if column[row] < 10 else 0}f}" for column in columns.values())
        print(f"| {row} | " + " | ".join(cells) + " |")
    print(flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dir")
    parser.add_argument("--chunks", nargs="*", type=float, default=[1e5, 1e6, 1e7], help="libraries without payloads")
    parser.add_argument("--records", nargs="*", type=float, default=[2e4, 1e5], help="libraries with tiny payloads")
    parser.add_argument("--salvages", nargs="*", type=float, default=[1e6, 1e7], help="libraries that are salvaged")
    parser.add_argument("--small-files", nargs="*", type=float, default=[], help="libraries of so many small files")
    parser.add_argument("--file-chunks", type=int, default=1024, help="chunks in each file, at most 1,024")
    parser.add_argument("--wait", type=float, default=70, help="seconds for which writes are counted after the renames")
    parser.add_argument("--json", action="store_true")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parts = ((measure_routine, args.chunks), (measure_recovery, args.records), (measure_salvage, args.salvages),
             (measure_small_files, args.small_files))
    for how, sizes in parts:
        columns = {int(size): measure(args, how, int(size)) for size in sizes}
        if args.json:
            print(json.dumps(columns), flush=True)
        else:
            print_table(columns)


if __name__ == "__main__":
    main()
