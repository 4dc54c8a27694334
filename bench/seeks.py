"""The uploads, streams and measurements of bench/seeks.sh."""
import concurrent.futures
import glob
import os
import random
import struct
import sys
import time

MIB = 1 << 20
SEEK_S, BYTES_PER_S = 0.012, 200e6  # as in tests/e2e/simulated_disk.c
FILLER = random.Random(1).randbytes(MIB - 8)


def piece(video: int, index: int) -> bytes:
    return struct.pack("<II", video + 1, index) + FILLER


def upload(mount: str, streams: int, mib: int, at_once: int) -> None:
    """Write the pieces in turn, so that the uploads overlap on any machine."""
    for first in range(0, streams, at_once):
        files = {v: open(f"{mount}/{v}.bin", "wb") for v in range(first, min(first + at_once, streams))}
        for index in range(mib):
            for video, file in files.items():
                file.write(piece(video, index))
        for file in files.values():
            file.close()


def first_mib(video: int, streams: int, mib: int) -> int:
    """Streams begin at different places. In step, they would find each other's runs side by side, as written."""
    return video * 3 % streams * mib // (3 * streams)


def stream(mount: str, video: int, first: int, mib: int, mbit: int) -> float:
    """Read and verify a video from MiB `first` on. Returns the longest wait in seconds."""
    began, longest = time.monotonic(), 0.0
    with open(f"{mount}/{video}.bin", "rb") as file:
        file.seek(first * MIB)
        for index in range(first, mib):
            asked = time.monotonic()
            if file.read(MIB) != piece(video, index):
                raise ValueError(f"video {video} has wrong bytes in MiB {index}")
            longest = max(longest, time.monotonic() - asked)
            if mbit > 0:
                time.sleep(max(0, began + (index + 1 - first) * MIB * 8e-6 / mbit - time.monotonic()))
    return longest


def counters() -> list[int]:
    """Return the first four fields of struct disk, summed over all disks."""
    rows = []
    for path in glob.glob(os.environ["SIMULATED_DISKS"] + "/*"):
        with open(path, "rb") as file:
            rows.append(struct.unpack("=4Q", file.read(32)))
    return [sum(row[field] for row in rows) for field in range(4)]


def read(mount: str, streams: int, mib: int, mbit: int) -> None:
    firsts = [first_mib(video, streams, mib) for video in range(streams)]
    before, began = counters(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(streams) as pool:
        longest = max(pool.map(lambda video: stream(mount, video, firsts[video], mib, mbit), range(streams)))
    seconds = time.monotonic() - began
    read_bytes, seeks, gap_bytes, gaps = (now - then for now, then in zip(counters(), before))
    wanted = (streams * mib - sum(firsts)) * MIB
    if read_bytes < wanted:
        sys.exit("the reads did not go through the simulated disks")
    print(f"of_sequential {100 * wanted / (read_bytes + seeks * SEEK_S * BYTES_PER_S):.1f} %")
    strict_bytes = read_bytes - gap_bytes + (seeks + gaps) * SEEK_S * BYTES_PER_S
    print(f"of_sequential_if_gaps_were_seeks {100 * wanted / strict_bytes:.1f} %")
    print(f"seeks {seeks}")
    print(f"read_per_seek {read_bytes / seeks / 1e6:.1f} MB")
    print(f"read_per_wanted_byte {read_bytes / wanted:.3f}")
    print(f"throughput {wanted / seconds / 1e6:.0f} MB/s")
    print(f"longest_wait {longest:.2f} s")


if __name__ == "__main__":
    (upload if sys.argv[1] == "upload" else read)(sys.argv[2], *map(int, sys.argv[3:]))
