#!/usr/bin/env python3
"""stop_load.py work STATE FOLDER... | check STATE FOLDER - a folder in use by many while its mounts end.

work: for each FOLDER (the same one, seen through several mounts) writers, renamers, listers and readers, until the mount
is gone; prints "busy" when each has done something. What close() acknowledged is noted in STATE.
check: every file that was acknowledged has what was written last, or what was being written when the mount ended."""
import errno
import multiprocessing
import os
import sys

from timing import HANG_S, assert_timely

NAMES = 20  # files of each writer, written anew in turn
GONE = {errno.ENOTCONN, errno.ECONNABORTED, errno.EIO, errno.ESHUTDOWN, errno.ENXIO, errno.ENODEV}
MOVED = {errno.ENOENT, errno.ESTALE, errno.EEXIST}  # or made, by another worker


def text(name, turn):
    return f"{name} {turn}\n".encode() * 5000


def write(folder, me, note):
    turn = 0
    while True:
        turn += 1
        name = f"{me}-{turn % NAMES}"
        with open(f"{folder}/{name}", "wb", buffering=0) as file:
            file.write(text(name, turn))
        os.write(note, f"{name} {turn}\n".encode())
        yield


def write_inbox(folder, me, note):
    inbox = os.path.join(os.path.dirname(folder), "inbox", os.path.basename(folder))
    if not os.path.isdir(inbox):
        os.mkdir(inbox)
    for turn in range(1, 1 << 30):
        name = f"{me}-{turn}"
        with open(f"{inbox}/{name}", "wb", buffering=0) as file:
            file.write(text(name, turn))
        os.write(note, f"{name} {turn}\n".encode())
        yield


def rename(folder, me, _note):
    names = [f"{folder}/{me}.a", f"{folder}/{me}.b"]
    open(names[0], "wb").close()
    while True:
        os.rename(names[0], names[1])
        names.reverse()
        yield


def walk(folder, _me, _note):
    while True:
        for entry in os.scandir(folder):
            entry.stat()  # renamed meanwhile: begins anew
            yield


def read(folder, _me, _note):
    while True:
        for name in os.listdir(folder):
            with open(f"{folder}/{name}", "rb") as file:
                file.read()
            yield


def work(job, folder, me, state, busy):
    note = os.open(f"{state}/{me}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    steps = job(folder, me, note)
    first = True
    while True:
        try:
            next(steps)
            if first:
                busy.release()
            first = False
        except StopIteration:
            steps = job(folder, me, note)
        except OSError as error:
            if error.errno == errno.EHOSTDOWN:  # The outcome is unknown, as after an unmount.
                if first:
                    busy.release()
                assert_timely(False, f"the metadata missed the mount's deadline: {error}")
                return
            if error.errno in GONE or not os.path.isdir(folder):
                return
            if error.errno not in MOVED:
                raise
            steps = job(folder, me, note)


def start_all(state, folders):
    busy = multiprocessing.Semaphore(0)
    workers = []
    for number, folder in enumerate(folders):
        for job in (write, write, write_inbox, rename, rename, walk, read):
            me = f"{job.__name__}{number}{len(workers)}"
            workers.append(multiprocessing.Process(target=work, args=(job, folder, me, state, busy)))
            workers[-1].start()
    for _ in workers:
        if not busy.acquire(timeout=HANG_S):
            sys.exit("FAILED: some of the workers never got anything done")
    print("busy", flush=True)
    for worker in workers:
        worker.join()
    sys.exit(any(worker.exitcode != 0 for worker in workers))


def check(state, folder):
    last = {}
    for me in os.listdir(state):
        with open(f"{state}/{me}", encoding="ascii") as notes:
            last.update((name, int(turn)) for name, turn in (line.split() for line in notes))
    for name, turn in last.items():
        with open(f"{folder}/{name}", "rb") as file:
            found = file.read()
        if found not in (text(name, turn), text(name, turn + NAMES)):
            sys.exit(f"FAILED: {name}: {found[:40]} is not what turn {turn} wrote")
    print(f"{len(last)} files checked")


if sys.argv[1] == "work":
    start_all(sys.argv[2], sys.argv[3:])
else:
    check(*sys.argv[2:])
