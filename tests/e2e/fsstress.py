#!/usr/bin/env python3
"""Many processes make random system calls on the same few names, in each other's way: what fsstress does.

    fsstress.py FOLDER SEED SECONDS PROCESSES

No answer is known beforehand, so each must only be one that the call may give then: an errno that says the file system
failed (EIO, ESTALE, EBADF, ENOSPC, ...) is a failure. For half of the time all use three files, and stop again and
again: then each file must have as many bytes as stat() says. The tree that is left is for the caller to look at.
"""

import ctypes
import errno
import mmap
import multiprocessing
import os
import random
import stat
import sys
import time

MAY = {errno.ENOENT, errno.EEXIST, errno.ENOTDIR, errno.EISDIR, errno.ENOTEMPTY, errno.EINVAL, errno.ELOOP,
       errno.EPERM, errno.ENODATA, errno.ENXIO, errno.EBUSY, errno.EOPNOTSUPP, errno.ENODEV, errno.EMLINK}
SIZES = [0, 1, 4000, 65536, 65537, 300000, 3 << 20]
libc = ctypes.CDLL(None, use_errno=True)
NOISE = random.Random(1).randbytes(4 << 20)


def checked(r, what):
    if r < 0:
        raise OSError(ctypes.get_errno(), what)


class Caller:
    def __init__(self, root, seed, few=False):
        self.root, self.rng, self.few = root, random.Random(seed), few

    def path(self):
        if self.few:
            return f"{self.root}/few{self.rng.randrange(3)}"
        depth = self.rng.choice([0, 1, 1, 2])
        return "/".join([self.root] + [f"d{self.rng.randrange(3)}" for _ in range(depth)] +
                        [self.rng.choice("df") + str(self.rng.randrange(6))])

    def open(self, flags):
        return os.open(self.path(), flags | os.O_NONBLOCK, self.rng.choice([0o600, 0o644, 0o666]))

    def data(self):
        return NOISE[:self.rng.choice(SIZES)]

    # ---- one call, or a few on one descriptor

    def creat(self):
        self.on(os.O_RDWR | os.O_CREAT | self.rng.choice([0, os.O_EXCL, os.O_TRUNC]), lambda fd: os.write(fd, self.data()))

    def on(self, flags, what):
        fd = self.open(flags)
        try:
            if stat.S_ISREG(os.fstat(fd).st_mode):
                what(fd)
        finally:
            os.close(fd)

    def write(self):
        self.on(os.O_RDWR, lambda fd: os.pwrite(fd, self.data(), self.rng.randrange(8 << 20)))

    def append(self):
        self.on(os.O_WRONLY | os.O_APPEND, lambda fd: os.write(fd, self.data()))

    def read(self):
        self.on(os.O_RDONLY, lambda fd: os.pread(fd, 1 << 20, self.rng.randrange(8 << 20)))

    def map(self):
        def touch(fd):
            size = os.fstat(fd).st_size
            if size >= 4096:  # whoever cuts the file under the mapping would end us: what fsstress risks, we do not
                with mmap.mmap(fd, 4096, flags=mmap.MAP_PRIVATE | mmap.MAP_POPULATE, prot=mmap.PROT_READ):
                    pass
        self.on(os.O_RDONLY, touch)

    def fallocate(self):
        mode, start, size = self.rng.choice([0, 1, 3, 16, 17]), self.rng.randrange(8 << 20), self.rng.randrange(1, 1 << 20)
        self.on(os.O_RDWR, lambda fd: checked(
            libc.fallocate(fd, mode, ctypes.c_int64(start), ctypes.c_int64(size)), "fallocate"))

    def copy_range(self):
        self.on(os.O_RDWR, lambda fd: os.copy_file_range(fd, fd, 100000, 0, 200000))

    def sync(self):
        self.on(os.O_RDWR, os.fsync)

    def seek(self):
        self.on(os.O_RDONLY, lambda fd: os.lseek(fd, self.rng.randrange(1 << 20),
                                                 self.rng.choice([os.SEEK_DATA, os.SEEK_HOLE])))

    def truncate(self):
        os.truncate(self.path(), self.rng.randrange(8 << 20))

    def unlinked(self):
        """A file that loses its name while it is open stays what it was."""
        path = self.path() + f"-{os.getpid()}"
        data = self.data()
        # An earlier one stays if its directory was renamed before the unlink.
        fd = os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)
        os.write(fd, data)
        if self.rng.random() < 0.5:
            os.fsync(fd)
        os.unlink(path)
        got = os.pread(fd, len(data) + 1, 0)
        while len(got) < len(data) and (more := os.pread(fd, len(data), len(got))):
            got += more
        os.close(fd)
        if got != data:
            raise ValueError(f"{path}: {len(got)} bytes of {len(data)} after unlink, or wrong ones")

    def rename(self):
        old, new = self.path(), self.path()
        checked(libc.renameat2(-100, os.fsencode(old), -100, os.fsencode(new), self.rng.choice([0, 0, 0, 1, 2])), "rename")

    def link(self):
        os.link(self.path(), self.path(), follow_symlinks=False)

    def symlink(self):
        os.symlink(self.rng.choice(["f1", "../f2", "d1", "nowhere"]), self.path())

    def unlink(self):
        os.unlink(self.path())

    def mkdir(self):
        os.mkdir(self.path())

    def rmdir(self):
        os.rmdir(self.path())

    def list(self):
        with os.scandir(self.path()) as entries:
            names = [e.name for e in entries]
        if len(names) != len(set(names)):
            raise ValueError("a name is listed twice")

    def stat(self):
        os.lstat(self.path())

    def chmod(self):
        os.chmod(self.path(), self.rng.choice([0o600, 0o755, 0o777]))

    def utime(self):
        os.utime(self.path(), (self.rng.randrange(1 << 31), self.rng.randrange(1 << 31)))

    def xattr(self):
        path = self.path()
        self.rng.choice([lambda: os.setxattr(path, "user.a", NOISE[:self.rng.randrange(100)]),
                         lambda: os.getxattr(path, "user.a"), lambda: os.listxattr(path),
                         lambda: os.removexattr(path, "user.a")])()

    def run(self, until):
        menu = [self.creat] * 8 + [self.write] * 4 + [self.append] * 3 + [self.read] * 4 + [self.mkdir] * 4 + \
            [self.rename] * 4 + [self.unlink] * 3 + [self.link] * 2 + [self.list] * 2 + [self.truncate] * 2 + \
            [self.map, self.fallocate, self.copy_range, self.sync, self.seek, self.unlinked, self.symlink, self.rmdir,
             self.stat, self.chmod, self.utime, self.xattr]
        if self.few:
            menu = [self.creat, self.truncate, self.read, self.rename, self.link, self.unlink]
        count = 0
        while count == 0 or time.monotonic() < until:
            call = self.rng.choice(menu)
            try:
                call()
            except OSError as e:
                if e.errno not in MAY:
                    return count, f"{call.__name__}: {errno.errorcode.get(e.errno, e.errno)}: {e}"
            except ValueError as e:
                return count, f"{call.__name__}: {e}"
            count += 1
        return count, None


def job(args):
    root, seed, until, few = args
    return Caller(root, seed, few).run(until)


def whole(root):
    """What is wrong with the sizes of the few files."""
    for path in sorted(e.path for e in os.scandir(root) if e.name.startswith("few") and e.is_file(follow_symlinks=False)):
        with open(path, "rb") as f:
            size, got = os.stat(path).st_size, len(f.read())
        if got != size:
            return f"{path}: {got} bytes can be read of {size}"
    return None


def main():
    root, seed, seconds, processes = sys.argv[1], *map(int, sys.argv[2:])
    end = time.monotonic() + seconds
    results = []
    with multiprocessing.Pool(processes) as pool:
        def some(turn, until, few):
            results.extend(pool.map(job, [(root, (seed * 1000 + turn) * 100 + n, until, few) for n in range(processes)], 1))

        some(0, end - seconds / 2, False)
        turn = 0
        while (turn == 0 or time.monotonic() < end) and not any(bad for _, bad in results):
            turn += 1
            some(turn, time.monotonic() + 0.03, True)
            results.append((0, whole(root)))
    print(f"seed {seed}: {sum(count for count, _ in results)} calls, {turn} looks at the sizes")
    for _, bad in results:
        if bad:
            print("FAILED:", bad)
    sys.exit(1 if any(bad for _, bad in results) else 0)


main()
