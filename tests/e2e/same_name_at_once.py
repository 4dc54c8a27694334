#!/usr/bin/env python3
"""A file comes into the inbox, and right after that several processes write to its name at once, each in another way. They
are in each other's way, and may be refused. But the first file must reach the library unchanged.

    same_name_at_once.py MOUNT MOUNT2 COUNT [--scan]    the writers use MOUNT2; --scan: one more looks into the library
"""
import errno
import multiprocessing
import os
import sys
import time

from timing import HANG_S

first, second, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
run = os.getpid()


def put(path, text):
    with open(path, "wb") as f:
        f.write(text)


# ---- how the first file comes

def copied(name, text):
    put(f"{first}/inbox/{name}", text)


def moved(name, text, move=os.rename):
    put(f"{first}/old-{name}", text)
    os.stat(f"{first}/old-{name}")  # the kernel keeps names of the library, and takes them along in a rename
    move(f"{first}/old-{name}", f"{first}/inbox/{name}")


def linked(name, text):
    moved(name, text, os.link)


# ---- what the others do

def cut_by_open(name):
    put(f"{second}/inbox/{name}", b"other")


def cut_by_handle(name):
    with open(f"{second}/inbox/{name}", "ab") as f:
        f.truncate(0)
        f.write(b"other")


def cut_by_path(name):
    os.truncate(f"{second}/inbox/{name}", 0)


def renamed_over(name):
    put(f"{second}/inbox/{name}.part", b"other")
    os.rename(f"{second}/inbox/{name}.part", f"{second}/inbox/{name}")


def scan(name):
    os.access(f"{second}/{name}", os.F_OK)


def follow(call):
    for n in range(count):
        turn.wait()
        try:
            call(f"{run}-{n}")
        except OSError as e:
            if e.errno not in (errno.ESTALE, errno.ENOENT, errno.EEXIST):
                turn.abort()
                raise
        turn.wait()


def missing():
    found = set()
    for entry in os.scandir(first):
        if entry.name.startswith(f"{run}-"):
            with open(entry.path, "rb") as f:
                found.add(f.read())
    return [f"{n} ({COMES[n % 3].__name__})" for n in range(count) if b"first %d" % n not in found]


COMES = [copied, moved, linked]
calls = [cut_by_open, cut_by_open, cut_by_handle, cut_by_handle, cut_by_path, renamed_over] + [scan] * ("--scan" in sys.argv)
processes = multiprocessing.get_context("fork")
turn = processes.Barrier(len(calls) + 1, timeout=HANG_S)
for call in calls:
    processes.Process(target=follow, args=(call,), daemon=True).start()
for n in range(count):
    COMES[n % 3](f"{run}-{n}", b"first %d" % n)
    turn.wait()
    turn.wait()
deadline = time.monotonic() + HANG_S
while lost := missing():
    if time.monotonic() > deadline:
        sys.exit(f"{len(lost)} of {count} files are lost: {', '.join(lost[:20])}")
    time.sleep(0.1)
