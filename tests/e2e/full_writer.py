#!/usr/bin/env python3
"""Write in random order to a library that is almost full, and check that no accepted byte is lost.

full_writer.py MOUNT DISK...; the disks are those of the library, and have about 12 MiB free each.
"""
import errno
import os
import random
import sys
import time

PIECE = 256 << 10
MOUNT, *DISKS = sys.argv[1:]


def free_bytes(path=MOUNT):
    space = os.statvfs(path)
    return space.f_bavail * space.f_frsize


def is_refused(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        assert error.errno == errno.ENOSPC, error
        return True
    return False


def fill_disks():
    for disk in DISKS:
        with open(disk + '/other', 'wb', buffering=0) as other:
            while not is_refused(other.write, bytes(PIECE)):
                pass


def retry(function, *arguments):
    """The mount learns of freed space from its nodes."""
    deadline = time.monotonic() + 60
    while is_refused(function, *arguments):
        assert time.monotonic() < deadline
        time.sleep(0.1)


def check(path, data):
    with open(path, 'rb') as file:
        got = file.read()
    wrong = [at for at in range(0, len(data), 4096) if got[at:at + 4096] != data[at:at + 4096]]
    assert len(got) == len(data) and not wrong, (len(got), len(data), len(wrong), wrong[:1], wrong[-1:])


def another_program_takes_the_space():
    data = random.randbytes(32 * PIECE)
    fd = os.open(MOUNT + '/first', os.O_RDWR | os.O_CREAT)
    os.posix_fallocate(fd, 0, len(data))
    before = free_bytes()
    for at in reversed(range(PIECE, len(data), PIECE)):
        os.pwrite(fd, data[at:at + PIECE], at)
    assert free_bytes() <= before - len(data) + 2 * PIECE, 'staged bytes count as used'
    fill_disks()
    assert is_refused(os.fsync, fd)
    for disk in DISKS:
        os.unlink(disk + '/other')
    retry(os.pwrite, fd, data[:PIECE], 0)
    os.close(fd)
    check(MOUNT + '/first', data)


def the_download_does_not_fit():
    size = free_bytes() // PIECE * PIECE + 64 * PIECE
    data = random.randbytes(size)
    fd = os.open(MOUNT + '/second', os.O_RDWR | os.O_CREAT)
    assert is_refused(os.posix_fallocate, fd, 0, size)
    assert os.fstat(fd).st_size == 0
    os.ftruncate(fd, size)
    expected = bytearray(size)
    accepted = 0
    for at in random.sample(range(0, size, PIECE), size // PIECE):
        if is_refused(os.pwrite, fd, data[at:at + PIECE], at):
            break
        expected[at:at + PIECE] = data[at:at + PIECE]
        accepted += PIECE
    assert size // 4 < accepted < size, (accepted, size)
    os.close(fd)
    check(MOUNT + '/second', expected)


another_program_takes_the_space()
the_download_does_not_fit()
