#!/usr/bin/env python3
"""A file that is being written can be read up to its last byte, by whoever opened it, whenever.

    growing.py FILE SEED BYTES HOW

HOW: append (O_APPEND), write (one after the other), reopen (appended to by one descriptor after the other, as a shell
does). After each write, each reader goes on where it stopped: one that has had the file open since the beginning, one
that opens it anew, and one that maps it.
"""

import mmap
import os
import random
import sys
import time


class Reader:
    """As `tail -f`."""

    def __init__(self, path):
        self.fd, self.at = os.open(path, os.O_RDONLY), 0

    def follow(self, written):
        while part := os.read(self.fd, 100000):
            if part != written[self.at:self.at + len(part)]:
                raise ValueError(f"wrong bytes between {self.at} and {self.at + len(part)}")
            self.at += len(part)
        if self.at != len(written):
            raise ValueError(f"an old reader got {self.at} bytes of {len(written)}")


def check_new(path, written, write_began, rng):
    fd = os.open(path, os.O_RDONLY)
    st, named = os.fstat(fd), os.stat(path)
    if st.st_size != len(written) or named.st_size != len(written):
        raise ValueError(f"its size is {st.st_size} by fstat, {named.st_size} by stat, not {len(written)}")
    if not write_began - 30 <= named.st_mtime <= time.time() + 30:
        raise ValueError(f"its time is {time.time() - named.st_mtime:.0f} s old while it is written")
    start = max(0, len(written) - rng.choice([1, 5000, 300000]))
    if os.pread(fd, 1 << 20, start) != written[start:]:
        raise ValueError(f"a new reader got wrong bytes behind {start}")
    with mmap.mmap(fd, len(written), access=mmap.ACCESS_READ) as m:
        if m[start:] != written[start:]:
            raise ValueError(f"a mapping has wrong bytes behind {start}")
    os.close(fd)


def main():
    path, seed, total, how = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
    rng = random.Random(seed)
    flags = os.O_WRONLY | os.O_CREAT | (os.O_APPEND if how != "write" else 0)
    written, reader = bytearray(), None
    fd = os.open(path, flags, 0o644)
    try:
        while len(written) < total:
            data = rng.randbytes(rng.choice([1, 188, 4096, rng.randrange(1, 20000), 65536, 131072, 700001]))
            write_began = time.time()
            if os.write(fd, data) != len(data):
                raise ValueError("short write")
            written += data
            reader = reader or Reader(path)
            reader.follow(written)
            check_new(path, written, write_began, rng)
            if how == "reopen" and rng.random() < 0.3:
                os.close(fd)
                fd = os.open(path, flags)
            elif rng.random() < 0.05:
                os.fsync(fd)
        os.close(fd)
        reader.follow(written)
    except (OSError, ValueError) as e:
        print(f"{path}, {how}, seed {seed}, {len(written)} bytes written: {e}")
        sys.exit(1)


main()
