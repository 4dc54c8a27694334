"""The workloads that run.py measures on a mounted file system. Each returns its figures by name; MB is 10^6 bytes."""

import filecmp
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

MIB = 1 << 20
UPLOADS = 10
READERS = 100
SEEK_RUNS = 4
SMALL_FILES = 1000

Figures = dict[str, float]


@dataclass
class Subject:
    """A mounted file system. `sources` has the files of make_sources(), and `remount` empties its caches."""

    mount: Path
    sources: Path
    size_mib: int
    remount: Callable[[], None]

    @property
    def big(self) -> Path:
        return self.mount / "big.bin"


def make_sources(directory: Path, size_mib: int) -> None:
    sizes = {"big": size_mib, **{f"upload{n}": size_mib // 16 for n in range(UPLOADS)}}
    for name, mib in sizes.items():
        subprocess.run(["openssl", "rand", "-out", directory / name, str(mib * MIB)], check=True)


def machine_cpu_s() -> float:
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def prefault(mib: int) -> None:
    """Fills and frees page cache until that is fast: a virtual machine may have to get free pages from its host."""
    buffer = bytearray(MIB)
    with tempfile.TemporaryFile() as file:
        file.truncate(mib * MIB)
        for _ in range(6):
            began = time.monotonic()
            for n in range(mib):
                os.preadv(file.fileno(), [buffer], n * MIB)
            seconds = time.monotonic() - began
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            if seconds < 0.2 * mib / 1024:
                return


def make_cold(s: Subject, prefault_mib: int) -> None:
    s.remount()
    os.sync()
    Path("/proc/sys/vm/drop_caches").write_text("3")
    time.sleep(0.2)
    prefault(prefault_mib)


def copy_durably(pairs: list[tuple[Path, Path]]) -> float:
    """Copies the files concurrently, and returns the total MB/s."""
    size = sum(source.stat().st_size for source, _ in pairs)
    os.sync()
    prefault(2 * size // MIB + 512)
    began = time.monotonic()
    copies = [subprocess.Popen(["dd", f"if={source}", f"of={target}", "bs=128k", "conv=fsync", "status=none"])
              for source, target in pairs]
    if any([copy.wait() for copy in copies]):
        raise RuntimeError("a copy failed")
    return size / 1e6 / (time.monotonic() - began)


def fio(s: Subject, *arguments: str) -> list[dict[str, Any]]:
    """Returns the read statistics of each job."""
    output = subprocess.check_output(
        ["fio", "--output-format=json", "--ioengine=psync", "--thread", "--invalidate=1", "--fadvise_hint=0",
         "--allow_file_create=0", "--randrepeat=0", "--name=job", f"--filename={s.big}", f"--size={s.size_mib}M",
         *arguments], text=True)
    return [job["read"] for job in json.loads(output[output.index("{"):])["jobs"]]


def write(s: Subject) -> Figures:
    return {"write": copy_durably([(s.sources / "big", s.big)])}


def read(s: Subject) -> Figures:
    make_cold(s, 2 * s.size_mib + 512)
    began, cpu_began = time.monotonic(), machine_cpu_s()
    subprocess.run(["dd", f"if={s.big}", "of=/dev/null", "bs=1M", "status=none"], check=True)
    seconds, cpu_s = time.monotonic() - began, machine_cpu_s() - cpu_began
    if not filecmp.cmp(s.sources / "big", s.big, shallow=False):
        raise RuntimeError("the file differs from its source")
    return {"read": s.size_mib * MIB / 1e6 / seconds, "read_cpu": cpu_s * 1024 / s.size_mib}


def random(s: Subject) -> Figures:
    make_cold(s, 2 * s.size_mib)
    return {"random": fio(s, "--rw=randread", "--bs=128k", "--number_ios=4000", "--runtime=10")[0]["iops"]}


def seek_p99_ms(s: Subject) -> float:
    make_cold(s, s.size_mib)
    job = fio(s, "--rw=randread", "--bs=1M", "--number_ios=200", "--runtime=60")[0]
    return float(job["clat_ns"]["percentile"]["99.000000"]) / 1e6


def seek(s: Subject) -> Figures:
    runs = [seek_p99_ms(s) for _ in range(SEEK_RUNS)]
    return {"seek_p99": statistics.median(runs), "seek_p99_worst": max(runs)}


def readers(s: Subject) -> Figures:
    """Each reader reads its own part of the file once."""
    part = f"{s.size_mib // READERS}M"
    make_cold(s, 2 * s.size_mib + 512)
    cpu_began = machine_cpu_s()
    jobs = fio(s, "--rw=read", "--bs=1M", f"--numjobs={READERS}", f"--size={part}", f"--offset_increment={part}",
               "--runtime=10")
    cpu_s, total = machine_cpu_s() - cpu_began, sum(job["io_bytes"] for job in jobs)
    rates = [job["io_bytes"] / max(job["runtime"], 1) for job in jobs]
    return {"readers": total / max(job["runtime"] for job in jobs) / 1e3,
            "readers_cpu": cpu_s * 1024 * MIB / total,
            "readers_fairness": min(rates) / max(rates),
            "readers_longest": max(job["clat_ns"]["max"] for job in jobs) / 1e6}


def uploads(s: Subject) -> Figures:
    return {"uploads": copy_durably([(s.sources / f"upload{n}", s.mount / f"upload{n}.bin") for n in range(UPLOADS)])}


def stat_us(paths: list[str]) -> float:
    began = time.monotonic()
    for path in paths:
        os.stat(path)
    return (time.monotonic() - began) * 1e6 / len(paths)


def small(s: Subject) -> Figures:
    """Each file is synced, because some file systems make it durable at its close, and others do not."""
    files = {f"{s.mount}/small/{n:05d}.bin": os.urandom(4096) for n in range(SMALL_FILES)}
    (s.mount / "small").mkdir()
    prefault(256)
    began = time.monotonic()
    for path, data in files.items():
        fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644)
        os.write(fd, data)
        os.fsync(fd)
        os.close(fd)
    rate = SMALL_FILES / (time.monotonic() - began)
    make_cold(s, 256)
    return {"small": rate, "stat_first": stat_us(list(files)), "stat_again": stat_us(list(files))}
