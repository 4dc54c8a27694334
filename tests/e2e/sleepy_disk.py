#!/usr/bin/env python3
"""A disk image that can sleep and hang, as a FUSE file to put below a loop device.

    sleepy_disk.py IMAGE FILE

Mounts IMAGE on FILE, and serves it in the background until it is unmounted. If IMAGE.asleep exists, the next read,
write or flush renames it to IMAGE.waking, waits for the number of seconds in it, and renames it to IMAGE.woken. That
file then describes the request. No request is answered while IMAGE.hung exists, and all I/O fails while IMAGE.dead
exists. The protocol is that of linux/fuse.h."""

import contextlib
import ctypes
import errno
import os
import struct
import sys
import time

GETATTR, OPEN, READ, WRITE, RELEASE, FSYNC, FLUSH, INIT = 3, 14, 15, 16, 18, 20, 25, 26
WITHOUT_REPLY = (2, 36, 42)  # FORGET, INTERRUPT, BATCH_FORGET
DIRECT_IO, BIG_WRITES, WRITE_MAX = 1, 1 << 5, 128 << 10


def describe(op, body):
    if op == FSYNC:
        return "a flush"
    _, offset, size = struct.unpack_from("<2QI", body)
    return f"a {'read' if op == READ else 'write'} of {size} bytes at {offset}"


def wait_for_platters(image, op, body):
    with contextlib.suppress(FileNotFoundError):
        os.rename(image + ".asleep", image + ".waking")
        with open(image + ".waking", "r+", encoding="ascii") as state:
            seconds = float(state.read())
            print(f"s from {time.time():.3f}, for {describe(op, body)}", file=state)
        time.sleep(seconds)
        os.rename(image + ".waking", image + ".woken")
    while os.path.exists(image + ".hung"):
        time.sleep(0.05)


def answer(image, fd, op, body):
    """Return the body of the reply, or None for a request that is not supported."""
    if op in (READ, WRITE, FSYNC):
        wait_for_platters(image, op, body)
    if op == INIT:
        return struct.pack("<4I2HI", 7, 22, 0, BIG_WRITES, 0, 0, WRITE_MAX)
    if op == GETATTR:
        size = os.fstat(fd).st_size
        return struct.pack("<Q8x3Q36x2I12xI4x", 0, 1, size, size // 512, 0o100600, 1, 4096)
    if op == OPEN:
        return struct.pack("<Q2I", 0, DIRECT_IO, 0)
    if op in (READ, WRITE):
        _, offset, size = struct.unpack_from("<2QI", body)
        if op == READ:
            return os.pread(fd, size, offset)
        return struct.pack("<2I", os.pwrite(fd, body[40:40 + size], offset), 0)
    return b"" if op in (RELEASE, FSYNC, FLUSH) else None


def serve(image, fuse):
    fd = os.open(image, os.O_RDWR)
    while True:
        request = os.read(fuse, WRITE_MAX + 4096)
        _, op, unique = struct.unpack_from("<2IQ", request)
        if op in WITHOUT_REPLY:
            continue
        body = answer(image, fd, op, request[40:])
        status, body = (-errno.ENOSYS, b"") if body is None else (0, body)
        if op in (READ, WRITE, FSYNC) and os.path.exists(image + ".dead"):
            status, body = -errno.EIO, b""
        os.write(fuse, struct.pack("<IiQ", 16 + len(body), status, unique) + body)


def main():
    image, file = sys.argv[1:]
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0".encode()
    if ctypes.CDLL(None, use_errno=True).mount(b"sleepy", os.fsencode(file), b"fuse", ctypes.c_ulong(0), options) != 0:
        sys.exit(f"{file}: {os.strerror(ctypes.get_errno())}")
    if os.fork() > 0:
        return
    try:
        serve(image, fuse)
    except OSError as error:
        if error.errno not in (errno.ENODEV, errno.ECONNABORTED):  # It was unmounted.
            raise


if __name__ == "__main__":
    main()
