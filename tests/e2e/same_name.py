#!/usr/bin/env python3
"""Copies two files of the same name into the inbox, one right after the other, while another process looks for that name in
the library. No file whose close() has succeeded may be lost.

    same_name.py MOUNT MOUNT2 COUNT     the second file of each pair goes through MOUNT2
"""
import errno
import mmap
import os
import sys
import time

from timing import HANG_S

first, second, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
wanted = mmap.mmap(-1, 4)
END = 0xffffffff


def scan():
    while (n := int.from_bytes(wanted[:], "little")) != END:
        os.access(f"{second}/quick-{n}", os.F_OK)


def copy(path, text, by_handle):
    """Some programs truncate after the open. False: that was refused, since another mount has published the file."""
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | (0 if by_handle else os.O_TRUNC), 0o644)
    try:
        if by_handle:
            os.ftruncate(fd, 0)
        os.write(fd, text)
        return True
    except OSError as e:
        assert e.errno == errno.ESTALE and by_handle, e
        return False
    finally:
        os.close(fd)


def content(name):
    deadline = time.monotonic() + HANG_S
    while not os.path.exists(f"{first}/{name}"):
        assert time.monotonic() < deadline, f"{name} is lost"
        time.sleep(0.01)
    with open(f"{first}/{name}", "rb") as f:
        return f.read()


if (scanner := os.fork()) == 0:
    scan()
    os._exit(0)
try:
    both = []
    for n in range(count):
        wanted[:] = n.to_bytes(4, "little")
        assert copy(f"{first}/inbox/quick-{n}", b"one", False)
        both.append(copy(f"{second}/inbox/quick-{n}", b"other", n % 2 == 1))
finally:
    wanted[:] = END.to_bytes(4, "little")
    os.waitpid(scanner, 0)
for n in range(count):
    assert content(f"quick-{n}") == b"one", f"quick-{n} was overwritten"
    assert not both[n] or content(f"quick-{n} (2)") == b"other", f"quick-{n} (2) has other bytes"
