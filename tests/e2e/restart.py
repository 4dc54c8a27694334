#!/usr/bin/env python3
"""restart.py VSTACKFS MOUNT CHECK[=COUNT]...: what programs see when the worker of a mount is replaced."""
import contextlib
import ctypes
import errno
import glob
import json
import mmap
import os
import random
import select
import shlex
import signal
import statistics
import subprocess
import sys
import threading
import time

from timing import HANG_S, assert_timely

VSTACKFS, MOUNT = sys.argv[1:3]
MIB = 1 << 20
SYS_PIDFD_GETFD = 438
LIBC = ctypes.CDLL(None, use_errno=True)
# Commands run in this shell: a child of this process would close its descriptors, which commits the files.
SHELL = subprocess.Popen(["sh"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)


def vstackfs(*words):
    """Return the exit code and the output."""
    SHELL.stdin.write(f'out=$({shlex.join([VSTACKFS, *words])} 2>&1 </dev/null); echo "$?" $out\n')
    code, _, text = SHELL.stdout.readline().partition(" ")
    return int(code), text


def worker():
    return json.loads(load(f"{MOUNT}/.vstack/status"))["worker_pid"]


def crash():
    """Return the seconds until the next worker answers."""
    pid = worker()
    began = time.monotonic()
    os.kill(pid, signal.SIGKILL)
    os.statvfs(MOUNT)
    pause = time.monotonic() - began
    assert worker() != pid
    return pause


def restart():
    pid = worker()
    code, text = vstackfs("restart", MOUNT)
    assert code == 0, text
    assert worker() != pid


def load(path):
    with open(path, "rb") as f:
        return f.read()


def save(path, data):
    with open(path, "wb") as f:
        f.write(data)


def create(path, flags=0):
    return os.open(path, os.O_RDWR | os.O_CREAT | flags, 0o644)


def fails(expected, call, *args):
    try:
        call(*args)
    except OSError as e:
        assert e.errno == expected, f"{call.__name__}: {e}"
        return
    raise AssertionError(f"{call.__name__} has succeeded")


def wait_for(condition):
    deadline = time.monotonic() + HANG_S
    while not condition():
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.02)


def read_uncached(fd, size):
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    return os.pread(fd, size + 1, 0)


def readers(replace):
    """Descriptors, mappings, listings, working directories and deleted files stay valid."""
    data = os.urandom(MIB)
    os.mkdir("readers")
    for name in ("kept", "deleted", "deleted later"):
        save(f"readers/{name}", data)
    names = {f"{n:03}" + "x" * 200 for n in range(200)}
    for name in names:
        os.symlink("kept", f"readers/{name}")
    fds = [os.open(f"readers/{name}", os.O_RDONLY) for name in ("kept", "deleted", "deleted later")]
    mapped = mmap.mmap(fds[0], 0, prot=mmap.PROT_READ)
    os.unlink("readers/deleted")
    listing = os.scandir("readers")
    listed = [next(listing).name]
    os.chdir("readers")
    replace()
    os.unlink("deleted later")
    replace()
    code, text = vstackfs("gc", "--yes", "--mount", MOUNT)
    assert code == 0, text
    assert mapped[:] == data
    mapped.close()
    for fd in fds:
        assert read_uncached(fd, MIB) == data
        os.close(fd)
    assert load("kept") == data
    os.chdir("..")
    listed += [entry.name for entry in listing]
    assert sorted(name for name in listed if name in names) == sorted(names)


def readers_survive_crash(_):
    readers(crash)


def readers_survive_restart(_):
    readers(restart)


def committed_writers_continue(_):
    """Also an upload, which is published by its close and not before."""
    data = os.urandom(200_000)
    paths = ("synced", "appended", f"{MOUNT}/inbox/synced-upload", f"{MOUNT}/inbox/idle-upload")
    fds = [create(path, os.O_APPEND if path == "appended" else 0) for path in paths]
    for fd in fds:
        os.write(fd, data)
        os.fsync(fd)
    crash()
    assert not os.path.exists(f"{MOUNT}/synced-upload")
    for fd in fds[:-1]:
        os.write(fd, data)
    for fd in fds:
        os.close(fd)
    wait_for(lambda: os.path.exists(f"{MOUNT}/synced-upload") and os.path.exists(f"{MOUNT}/idle-upload"))
    assert load("synced") == load("appended") == load(f"{MOUNT}/synced-upload") == data * 2
    assert load(f"{MOUNT}/idle-upload") == data


def lost_bytes_are_errors(_):
    """Needs a long -o commit. No gap, no lost byte from the page cache, and no incomplete upload in the library."""
    old, new = os.urandom(200_000), os.urandom(200_000)
    upload = f"{MOUNT}/inbox/.cut-upload.Ab12Cd"
    fds = [create(path) for path in ("cut", "overwritten", upload, f"{MOUNT}/inbox/cut")]
    for fd in fds:
        os.write(fd, old)
        os.fsync(fd)
    reader = os.open("overwritten", os.O_RDONLY)
    fds += [create("never committed"), create("cut")]
    os.lseek(fds[1], 0, os.SEEK_SET)
    for fd in fds[:-1]:
        os.write(fd, new)
    assert os.pread(reader, len(new), 0) == new
    crash()
    crash()
    for fd in fds:
        fails(errno.EIO, os.write, fd, b"after the gap")
        fails(errno.EIO, os.fsync, fd)
        fails(errno.EIO, os.close, fd)
    assert os.stat("cut").st_size == len(old) and load("cut") == old
    wait_for(lambda: os.pread(reader, len(old), 0) == old)
    os.close(reader)
    assert not os.path.exists("never committed")
    os.rename(upload, f"{MOUNT}/inbox/cut-upload")  # as rsync --partial does
    restart()
    for name in ("cut", "cut-upload"):
        assert load(f"{MOUNT}/inbox/{name}") == old and not os.path.exists(f"{MOUNT}/{name}")
    with open(f"{MOUNT}/inbox/cut", "ab") as f:
        f.write(new)
    wait_for(lambda: os.path.exists(f"{MOUNT}/cut"))
    assert load(f"{MOUNT}/cut") == old + new


def restart_keeps_writers(_):
    data = os.urandom(200_000)
    save("replaced", b"old")
    os.mkdir(f"{MOUNT}/inbox/empty so far")
    upload = f"{MOUNT}/inbox/open-upload"
    fds = [create("new"), create("replaced", os.O_TRUNC), create("staged"), create(upload)]
    unwritten = create("unwritten")
    os.setxattr(fds[0], "user.kept", b"yes")
    os.pwrite(fds[2], data, 2 * len(data))
    for _ in range(2):
        for fd in fds:
            os.write(fd, data)
        restart()
    assert not os.path.exists(f"{MOUNT}/open-upload")
    os.write(unwritten, data)
    for fd in (*fds, unwritten):
        os.close(fd)
    save(f"{MOUNT}/inbox/empty so far/file", data)
    wait_for(lambda: os.path.exists(f"{MOUNT}/open-upload"))
    assert load("new") == load("replaced") == load(f"{MOUNT}/open-upload") == data * 2
    assert load("staged") == data * 3 and load("unwritten") == data
    assert os.getxattr("new", "user.kept") == b"yes"


def restart_keeps_deleted_files(_):
    data = os.urandom(100_000)
    save("was stored", b"")
    paths = ("never stored", "was stored", f"{MOUNT}/inbox/cancelled")
    fds = [create(path) for path in paths]
    for path in paths:
        os.unlink(path)
    for _ in range(2):
        for fd in fds:
            os.write(fd, data)
        restart()
    for fd in fds:
        os.write(fd, data)
        assert os.fstat(fd).st_size == 3 * len(data) and read_uncached(fd, MIB) == data * 3
        os.close(fd)
    assert not os.listdir(".") and not any(name.endswith(".tmp") or name == "cancelled" for name in os.listdir(MOUNT))


def deleted_writer_postpones_restart(_):
    fd = create("temporary")
    os.unlink("temporary")
    os.write(fd, b"only in memory")
    os.ftruncate(fd, 65 * MIB)
    code, text = vstackfs("restart", MOUNT)
    assert code == 1 and "deleted file" in text, text
    assert read_uncached(fd, 13) == b"only in memory"
    os.close(fd)
    restart()


def command_postpones_restart(_):
    """After a crash it fails, and is not repeated."""
    fd = os.open(f"{MOUNT}/.vstack/control", os.O_RDWR)
    os.write(fd, b'{"command":"gc"}')
    code, text = vstackfs("restart", MOUNT)
    assert code == 1 and "another vstackfs command" in text, text
    crash()
    fails(errno.EIO, os.read, fd, 100)
    fails(errno.EIO, os.close, fd)


def aliases_stay(_):
    """Needs a long -o alias."""
    save(f"{MOUNT}/inbox/aliased", b"video")
    wait_for(lambda: os.path.exists(f"{MOUNT}/aliased"))
    fd = os.open(f"{MOUNT}/inbox/aliased", os.O_RDONLY)
    restart()
    crash()
    assert read_uncached(fd, 100) == b"video"
    os.close(fd)
    os.chmod(f"{MOUNT}/inbox/aliased", 0o600)
    os.rename(f"{MOUNT}/inbox/aliased", f"{MOUNT}/inbox/alias-renamed")
    assert os.stat(f"{MOUNT}/alias-renamed").st_mode & 0o777 == 0o600


def watchers_get_events(_):
    """The next worker knows the directories that the kernel has."""
    os.makedirs(f"{MOUNT}/watched/below")
    os.makedirs(f"{MOUNT}/inbox/watched/below")
    events = LIBC.inotify_init1(os.O_NONBLOCK)
    assert LIBC.inotify_add_watch(events, f"{MOUNT}/watched/below".encode(), 0x100) > 0  # IN_CREATE
    crash()
    save(f"{MOUNT}/inbox/watched/below/arrived", b"video")
    assert select.select([events], [], [], HANG_S)[0] and b"arrived" in os.read(events, 4096)
    os.close(events)


def changes_apply_once(_):
    """Needs worker_faults.c."""
    def dies(call, *args):
        pid = worker()
        result = call(*args)
        assert worker() != pid, call.__name__
        return result

    def exchange(a, b):
        assert LIBC.renameat2(-100, a.encode(), -100, b.encode(), 2) == 0, os.strerror(ctypes.get_errno())

    for name in ("die-before", "die-after"):
        save("a", b"a")
        save("b", b"b")
        dies(os.mkdir, name)
        dies(os.rmdir, name)
        dies(os.symlink, "a", name)
        dies(os.unlink, name)
        dies(os.link, "a", name)
        assert os.stat("a").st_nlink == 2
        dies(exchange, "b", name)
        assert load("b") == b"a" and load(name) == b"b"
        dies(os.rename, name, "c")
        fd = dies(create, name, os.O_EXCL)
        os.write(fd, b"created")
        os.close(fd)
        assert load(name) == b"created" and load("c") == b"b"
        os.unlink("a")
        os.unlink("b")
        save(f"{MOUNT}/inbox/{name}.part", b"video")
        dies(os.rename, f"{MOUNT}/inbox/{name}.part", f"{MOUNT}/inbox/{name[4:]}")
        wait_for(lambda name=name: os.path.exists(f"{MOUNT}/{name[4:]}"))


def fatal_request_gets_an_error(_):
    """Needs worker_faults.c."""
    save("bystander", b"video")
    fd = os.open("bystander", os.O_RDONLY)
    fails(errno.EIO, os.stat, "poison")
    assert read_uncached(fd, 100) == b"video"
    os.close(fd)


def block_invalidation(name):
    """Needs worker_faults.c and a long -o alias. Make a thread of the worker wait in the kernel for a lock that an
    unanswered request holds. Return the worker, and the process of that request."""
    def find_thread(text):
        for task in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):  # The thread has ended.
                if text in load(f"/proc/{pid}/task/{task}/stat"):
                    return task
        return None

    def rename_alias():  # The worker then invalidates the name in the root.
        os.rename(names[0], names[1], src_dir_fd=inbox, dst_dir_fd=inbox)
        names.reverse()
        time.sleep(0.1)
        return find_thread(b"(invalidate) D ")

    names, pid = [f"{name}-1", f"{name}-2"], worker()
    save(f"{MOUNT}/inbox/{names[0]}", b"video")
    wait_for(lambda: os.path.exists(f"{MOUNT}/{names[0]}"))
    inbox = os.open(f"{MOUNT}/inbox", os.O_RDONLY)
    wait_for(lambda: not find_thread(b"(invalidate)"))  # An idle thread exits, and another one follows.
    holder = subprocess.Popen(["mkdir", f"{MOUNT}/held-{name}"])
    wait_for(lambda: find_thread(b"(held)"))
    wait_for(rename_alias)
    descriptors = glob.glob(f"/proc/{pid}/task/{find_thread(b'(invalidate)')}/fd/*")
    assert [os.readlink(fd) for fd in descriptors] == ["/dev/fuse"], "the blocked thread keeps other descriptors open"
    os.close(inbox)
    return pid, holder


def blocked_worker_is_replaced(_):
    pid, holder = block_invalidation("replaced")
    os.kill(pid, signal.SIGKILL)
    assert holder.wait(HANG_S) == 0
    wait_for(lambda: not os.path.exists(f"/proc/{pid}"))


def copy_fuse_descriptor(pid):
    pidfd = os.pidfd_open(pid)
    for fd in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(f"/proc/{pid}/fd/{fd}") == "/dev/fuse":
                copy = LIBC.syscall(SYS_PIDFD_GETFD, pidfd, int(fd), 0)
                assert copy >= 0, os.strerror(ctypes.get_errno())
                return copy
    raise AssertionError(f"process {pid} has not opened /dev/fuse")


def blocked_call_fails_after_kill(pid):
    """Recent kernels let the blocked thread be killed. A copy of its descriptor has the same effect on all kernels."""
    blocked_worker, holder = block_invalidation("ended")
    copy = copy_fuse_descriptor(blocked_worker)
    os.kill(pid, signal.SIGKILL)
    assert holder.wait(HANG_S) == 1
    os.close(copy)


class Load:
    """A reader that must see no error, and writers that note what was acknowledged."""

    def __init__(self):
        self.video = os.urandom(2 * MIB)
        save("video", self.video)
        self.is_stopping = False
        self.files, self.errors, self.failures = [], [], []
        jobs = [(self.read,), (self.rename,), (self.write, ".", 0), (self.write, ".", os.O_APPEND),
                (self.write, f"{MOUNT}/inbox", 0)]
        self.threads = [threading.Thread(target=self.run, args=job, daemon=True) for job in jobs]
        for thread in self.threads:
            thread.start()

    def run(self, job, *args):
        try:
            while not self.is_stopping:
                job(*args)
        except Exception as e:
            self.failures.append(f"{job.__name__}: {e!r}")

    def read(self):
        fd = os.open("video", os.O_RDONLY)
        for _ in range(5):
            assert read_uncached(fd, len(self.video)) == self.video
            time.sleep(0.05)
        os.close(fd)

    def rename(self):
        os.mkdir("made")
        os.rename("made", "moved")
        os.rmdir("moved")
        time.sleep(0.02)

    def write(self, directory, flags):
        seed = random.getrandbits(64)
        data, path = random.Random(seed).randbytes(300_000), f"{directory}/load-{seed}"
        fd, durable, is_complete = create(path, flags), 0, False
        try:
            for at in range(0, len(data), 50_000):
                rest = data[at:at + 50_000]
                while rest:  # The kernel may split a write, and only its second part may fail.
                    rest = rest[os.write(fd, rest):]
                if random.random() < 0.4:
                    os.fsync(fd)
                    durable = at + 50_000
                time.sleep(0.03)
            is_complete = True
        except OSError as e:
            self.errors.append(e)
        try:
            os.close(fd)
        except OSError as e:
            self.errors.append(e)
            is_complete = False
        self.files.append((seed, path, durable, is_complete))

    def finish(self):
        self.is_stopping = True
        for thread in self.threads:
            thread.join()
        assert not self.failures, self.failures
        for seed, path, durable, is_complete in self.files:
            data, published = random.Random(seed).randbytes(300_000), f"{MOUNT}/load-{seed}"
            if "/inbox/" in path and is_complete:
                wait_for(lambda published=published: os.path.exists(published))
            if os.path.exists(published):
                path, is_complete = published, True
            stored = load(path) if durable > 0 or is_complete or os.path.exists(path) else b""
            assert data.startswith(stored), f"{path} has wrong bytes"
            assert len(stored) >= (len(data) if is_complete else durable), f"{path} lacks acknowledged bytes"
        print(f"{sum(f[3] for f in self.files)} of {len(self.files)} files were written without an error")


def kills_under_load(count):
    work, pauses = Load(), []
    for _ in range(count):
        time.sleep(random.random() * 0.4)
        pauses.append(crash())
    work.finish()
    print(f"pause after {count} kills: median {statistics.median(pauses):.2f} s, longest {max(pauses):.2f} s")
    assert_timely(max(pauses) < 2, "a pause of 2 s")


def restarts_under_load(count):
    work = Load()
    for _ in range(count):
        time.sleep(random.random() * 0.4)
        restart()
    work.finish()
    assert not work.errors, work.errors


for argument in sys.argv[3:]:
    check, _, number = argument.partition("=")
    print(f"-- {check}", flush=True)
    os.mkdir(f"{MOUNT}/{check}")
    os.chdir(f"{MOUNT}/{check}")
    globals()[check](int(number or 0))
os.chdir("/")
