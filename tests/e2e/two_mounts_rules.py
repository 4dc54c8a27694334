#!/usr/bin/env python3
"""The consistency rules of docs/reference/POSIX.md, on two mounts: two_mounts_rules.py A B PATIENCE_S"""
import errno
import os
import sys
import time

A, B, PATIENCE_S = sys.argv[1], sys.argv[2], int(sys.argv[3])


def content(path):
    try:
        with open(path, "rb") as f:
            return f.read()
    except FileNotFoundError:
        return None


def await_content(path, expected):
    deadline = time.monotonic() + PATIENCE_S
    while content(path) != expected:
        assert time.monotonic() < deadline, f"{path}: {content(path)!r}, expected {expected!r}"
        time.sleep(0.02)


def store(name, data):
    """Write a file on A, and wait until B has it."""
    with open(f"{A}/{name}", "wb") as f:
        f.write(data)
    await_content(f"{B}/{name}", data)


def error_of(call, *args):
    try:
        call(*args)
    except OSError as e:
        return errno.errorcode[e.errno]
    return None


def writes_appear_at_fsync_and_close():
    fd = os.open(f"{A}/new", os.O_WRONLY | os.O_CREAT, 0o644)
    os.write(fd, b"one")
    store("later", b"x")
    assert content(f"{A}/new") == b"one"
    assert content(f"{B}/new") is None
    os.fsync(fd)
    await_content(f"{B}/new", b"one")
    os.write(fd, b"two")
    os.close(fd)
    await_content(f"{B}/new", b"onetwo")


def the_first_of_two_writers_wins():
    store("log", b"start ")
    a, b = (os.open(f"{mount}/log", os.O_WRONLY | os.O_APPEND) for mount in (A, B))
    os.write(a, b"A ")
    os.write(b, b"B ")
    os.close(a)
    assert error_of(os.close, b) == "ESTALE"
    await_content(f"{B}/log", b"start A ")


def the_first_of_two_creators_wins():
    flags = os.O_WRONLY | os.O_CREAT
    a, b = (os.open(f"{mount}/created", flags, 0o644) for mount in (A, B))
    os.write(a, b"A")
    os.write(b, b"B")
    os.close(a)
    assert error_of(os.close, b) == "EEXIST"
    await_content(f"{B}/created", b"A")


def o_excl_and_mkdir_are_atomic():
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL
    assert not os.path.exists(f"{B}/lockfile") and not os.path.exists(f"{B}/mutex")
    fd = os.open(f"{A}/lockfile", flags, 0o644)
    assert error_of(os.open, f"{B}/lockfile", flags, 0o644) == "EEXIST"
    os.close(fd)
    os.mkdir(f"{A}/mutex")
    assert error_of(os.mkdir, f"{B}/mutex") == "EEXIST"


writes_appear_at_fsync_and_close()
the_first_of_two_writers_wins()
the_first_of_two_creators_wins()
o_excl_and_mkdir_are_atomic()
