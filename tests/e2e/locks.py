#!/usr/bin/env python3
"""File locks on two mounts of a cluster (docs/reference/POSIX.md): locks.py A B LOCAL_DIRECTORY"""
import ctypes
import errno
import fcntl
import mmap
import multiprocessing
import os
import random
import signal
import sqlite3
import struct
import sys

A, B, LOCAL = sys.argv[1:]
FLOCK = "hhqqi"
ROUNDS = 15


def error_of(call, *args):
    try:
        call(*args)
    except OSError as e:
        return errno.errorcode[e.errno]
    return None


def record_lock(fd, command, kind, start=0, length=0):
    reply = fcntl.fcntl(fd, command, struct.pack(FLOCK, kind, os.SEEK_SET, start, length, 0))
    return struct.unpack(FLOCK, reply)


def together(*calls):
    children = [multiprocessing.Process(target=call, args=args) for call, *args in calls]
    for child in children:
        child.start()
    for child in children:
        child.join()
    assert [child.exitcode for child in children] == [0] * len(children)


class Program:
    """A process that has one file open, and makes the calls that it is sent."""

    def __init__(self, path):
        self.pipe, other = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=self.serve, args=(path, other), daemon=True)
        self.process.start()

    @staticmethod
    def serve(path, pipe):
        fd = os.open(path, os.O_RDWR)
        while True:
            call, *args = pipe.recv()
            if call == "flock":
                pipe.send(error_of(fcntl.flock, fd, *args))
            elif call == "test":
                pipe.send(record_lock(fd, *args))
            elif call == "close":  # Closing any descriptor of a file releases the locks of the process.
                pipe.send(os.close(os.open(path, os.O_RDONLY)))
            else:
                pipe.send(error_of(record_lock, fd, *args))

    def __call__(self, *message):
        self.pipe.send(message)
        return self.pipe.recv()

    def kill(self):
        self.process.kill()
        self.process.join()


def create(name, data=b""):
    """O_EXCL commits the name, and the lock brings B up to date."""
    fd = os.open(f"{A}/{name}", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644)
    os.write(fd, data)
    os.close(fd)
    with open(f"{B}/barrier", "a") as barrier:
        fcntl.flock(barrier, fcntl.LOCK_SH)


def results_are_those_of_the_kernels_locks():
    create("random")
    open(f"{LOCAL}/random", "w").close()
    pairs = [(Program(f"{mount}/random"), Program(f"{LOCAL}/random")) for mount in (A, A, B, B)]
    rng = random.Random(1)
    refusals = 0
    for step in range(300):
        ours, kernels = rng.choice(pairs)
        span = rng.randrange(8), rng.randrange(4)
        kind = rng.choice([fcntl.F_RDLCK, fcntl.F_WRLCK, fcntl.F_UNLCK, fcntl.F_UNLCK])
        message = rng.choices([
            ("set", fcntl.F_SETLK, kind, *span),
            ("set", fcntl.F_OFD_SETLK, kind, *span),
            ("flock", rng.choice([fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN, fcntl.LOCK_UN]) | fcntl.LOCK_NB),
            ("test", fcntl.F_GETLK, rng.choice([fcntl.F_RDLCK, fcntl.F_WRLCK]), *span),
            ("close",)], [6, 3, 2, 3, 1])[0]
        got, expected = ours(*message), kernels(*message)
        if message[0] == "test":  # Any of several conflicting locks may be reported.
            got, expected = got[0] == fcntl.F_UNLCK, expected[0] == fcntl.F_UNLCK
        assert got == expected, f"step {step}, {message}: {got}, expected {expected}"
        refusals += got == "EAGAIN"
    assert refusals > 20
    for pair in pairs:
        for program in pair:
            program.kill()


def getlk_describes_the_lock():
    create("described")
    holder, near, far = (Program(f"{mount}/described") for mount in (A, A, B))
    assert holder("set", fcntl.F_SETLK, fcntl.F_WRLCK, 3, 4) is None
    query = "test", fcntl.F_GETLK, fcntl.F_RDLCK, 0, 0
    assert near(*query) == (fcntl.F_WRLCK, os.SEEK_SET, 3, 4, holder.process.pid)
    assert far(*query) == (fcntl.F_WRLCK, os.SEEK_SET, 3, 4, 0)
    for program in holder, near, far:
        program.kill()


KINDS = {
    "flock": lambda fd, on: fcntl.flock(fd, fcntl.LOCK_EX if on else fcntl.LOCK_UN),
    "posix": lambda fd, on: record_lock(fd, fcntl.F_SETLKW, fcntl.F_WRLCK if on else fcntl.F_UNLCK),
    "ofd": lambda fd, on: record_lock(fd, fcntl.F_OFD_SETLKW, fcntl.F_WRLCK if on else fcntl.F_UNLCK),
}


def the_holder_sees_the_writes_of_the_last_one():
    """Nobody closes or syncs the counter, and everybody has its pages cached."""
    def add(mount, lock, lock_name, name, is_mapped):
        fd = os.open(f"{mount}/{name}", os.O_RDWR)
        lock_fd = fd if lock_name == name else os.open(f"{mount}/{lock_name}", os.O_RDWR)
        mapping = mmap.mmap(fd, 4) if is_mapped else None
        for _ in range(ROUNDS):
            lock(lock_fd, True)
            if mapping:
                mapping[:4] = b"%04d" % (int(mapping[:4]) + 1)
            else:
                os.pwrite(fd, b"%04d" % (int(os.pread(fd, 4, 0)) + 1), 0)
            lock(lock_fd, False)
        os.close(fd)

    create("guard")
    for name, lock, lock_name, is_mapped in [
            ("flock", KINDS["flock"], "flock", False),
            ("posix", KINDS["posix"], "posix", False),
            ("guarded", KINDS["ofd"], "guard", False),
            ("mapped", KINDS["flock"], "mapped", True)]:
        create(name, b"0000")
        together(*[(add, mount, lock, lock_name, name, is_mapped) for mount in (A, A, B)])
        with open(f"{B}/{name}") as f:
            fcntl.flock(f, fcntl.LOCK_SH)
            assert int(f.read()) == 3 * ROUNDS, name


def appends_under_a_lock_are_all_kept():
    def append(mount, line):
        with open(f"{mount}/appended", "ab", buffering=0) as f:
            for _ in range(ROUNDS):
                KINDS["flock"](f, True)
                f.write(line)
                KINDS["flock"](f, False)

    create("appended")
    together((append, A, b"a\n"), (append, B, b"b\n"))
    with open(f"{A}/appended") as f:
        fcntl.flock(f, fcntl.LOCK_SH)
        assert sorted(f.read().split()) == ["a"] * ROUNDS + ["b"] * ROUNDS


def sqlite_loses_no_transaction():
    def insert(mount):
        db = sqlite3.connect(f"{mount}/project.db", timeout=600, isolation_level=None)
        for _ in range(ROUNDS):
            db.executescript("begin immediate; insert into t select count(*) from t; commit")

    create("project.db")
    sqlite3.connect(f"{A}/project.db", isolation_level=None).execute("create table t (n unique)")
    together((insert, A), (insert, B))
    db = sqlite3.connect(f"{B}/project.db")
    assert db.execute("select count(*), max(n) from t").fetchone() == (2 * ROUNDS, 2 * ROUNDS - 1)
    assert db.execute("pragma integrity_check").fetchone() == ("ok",)
    db.close()


def the_last_close_and_the_death_of_a_process_release():
    create("closed")
    for name, lock in KINDS.items():
        for mount in A, B, A:
            fd = os.open(f"{mount}/closed", os.O_RDWR)
            lock(fd, True)
            os.close(fd)
    holder, next_one = Program(f"{A}/closed"), Program(f"{B}/closed")
    for message in ("flock", fcntl.LOCK_EX), ("set", fcntl.F_SETLKW, fcntl.F_WRLCK):
        assert holder(*message) is None
    holder.kill()
    for message in ("flock", fcntl.LOCK_EX), ("set", fcntl.F_SETLKW, fcntl.F_WRLCK):
        assert next_one(*message) is None
    next_one.kill()


def a_signal_ends_the_wait():
    create("awaited")
    holder = Program(f"{A}/awaited")
    assert holder("flock", fcntl.LOCK_EX) is None
    libc = ctypes.CDLL(None, use_errno=True)  # Python's own call would be repeated.
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
    with open(f"{B}/awaited") as f:
        assert (libc.flock(f.fileno(), fcntl.LOCK_EX), ctypes.get_errno()) == (-1, errno.EINTR)
        signal.setitimer(signal.ITIMER_REAL, 0)
        assert holder("flock", fcntl.LOCK_UN) is None
        assert holder("flock", fcntl.LOCK_EX | fcntl.LOCK_NB) is None
    holder.kill()


def a_deadlock_on_one_mount_is_refused():
    create("cycle")
    programs = [Program(f"{A}/cycle") for _ in range(2)]
    for n, program in enumerate(programs):
        assert program("set", fcntl.F_SETLK, fcntl.F_WRLCK, n, 1) is None
    for n, program in enumerate(programs):
        program.pipe.send(("set", fcntl.F_SETLKW, fcntl.F_WRLCK, 1 - n, 1))
    [pipe] = multiprocessing.connection.wait([program.pipe for program in programs])
    refused, other = programs if pipe is programs[0].pipe else reversed(programs)
    assert pipe.recv() in ("EDEADLK", "EDEADLOCK")
    refused.kill()
    assert other.pipe.recv() is None
    other.kill()


def two_creators_of_a_lock_file_exclude_each_other():
    a, b = (os.open(f"{mount}/new.lock", os.O_RDONLY | os.O_CREAT, 0o644) for mount in (A, B))
    assert os.fstat(a).st_ino != os.fstat(b).st_ino
    fcntl.flock(a, fcntl.LOCK_EX)
    assert error_of(fcntl.flock, b, fcntl.LOCK_EX | fcntl.LOCK_NB) == "EAGAIN"
    os.close(a)
    fcntl.flock(b, fcntl.LOCK_EX)
    with open(f"{A}/new.lock") as again:
        assert error_of(fcntl.flock, again, fcntl.LOCK_EX | fcntl.LOCK_NB) == "EAGAIN"


for rule in (results_are_those_of_the_kernels_locks, getlk_describes_the_lock,
             the_holder_sees_the_writes_of_the_last_one, appends_under_a_lock_are_all_kept,
             sqlite_loses_no_transaction,
             the_last_close_and_the_death_of_a_process_release, a_signal_ends_the_wait,
             a_deadlock_on_one_mount_is_refused, two_creators_of_a_lock_file_exclude_each_other):
    print("==", rule.__name__, flush=True)
    rule()
