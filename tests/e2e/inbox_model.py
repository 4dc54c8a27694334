#!/usr/bin/env python3
"""Random sequences of open, write, truncate, rename and close on a few inbox names, from two mounts.

    inbox_model.py MOUNT MOUNT2 FIRST_SEED COUNT

Whatever was closed successfully under a final name, and whatever was seen in the library, must be in the library in the
end. The documented exceptions apply: a file may be continued, a temporary name may be overwritten, and programs that
write to one name at the same time share the file or get an error.
"""
import errno
import os
import random
import sys
import time

from timing import HANG_S, await_releases

FINAL = ["a", "b"]
TEMPORARY = ["a.part", "b.part"]
STEPS = 60


class Handle:
    def __init__(self, fd, name):
        self.fd = fd
        self.name = name
        self.names = {name}  # under which others may reach its file
        self.content = bytearray(os.pread(fd, 1 << 24, 0))
        self.changed = False
        self.shared = False


class Round:
    def __init__(self, mounts, seed):
        self.random = random.Random(seed)
        self.mounts = mounts
        self.folder = f"seed-{seed}"
        self.handles = []
        self.expected = {}  # content: the step that promised it
        self.log = []
        os.mkdir(f"{mounts[0]}/inbox/{self.folder}")

    def path(self, mount, name):
        return f"{self.mounts[mount]}/inbox/{self.folder}/{name}"

    def promise(self, content):
        if content:
            self.expected.setdefault(bytes(content), len(self.log))

    def change(self, handle):
        handle.changed = True
        for other in self.handles:
            if other is not handle and other.names & handle.names:
                other.shared = True
                handle.shared |= other.changed

    def attempt(self, may_fail, text, call):
        self.log.append(text)
        try:
            call()
            return True
        except OSError as e:
            self.log[-1] += f": {e.strerror}"
            assert may_fail and e.errno in (errno.ESTALE, errno.EEXIST, errno.ENOENT), "a lone writer got an error"
            return False

    def open(self):
        mount, name = self.random.randrange(2), self.random.choice(2 * FINAL + TEMPORARY)
        flags = self.random.choice([0, 0, os.O_TRUNC])
        others = [h for h in self.handles if name in h.names]

        def call():
            fd = os.open(self.path(mount, name), os.O_RDWR | os.O_CREAT | flags)
            self.log[-1] += f" = {fd}"
            try:
                handle = Handle(fd, name)
            except OSError:
                os.close(fd)
                raise
            handle.shared = any(h.changed for h in others)
            self.handles.append(handle)
            if not handle.content:
                self.change(handle)

        if not self.attempt(others, f"open {mount}:{name} {'O_TRUNC' if flags else ''}", call):
            for other in others:
                other.shared = True

    def write(self, handle):
        size = len(handle.content)
        offset = self.random.choice([0, size, size, self.random.randint(0, size), size + 5])
        data = self.random.randbytes(self.random.choice([8, 100, 100, 70000]))
        self.change(handle)
        self.attempt(handle.shared, f"write {handle.fd} {offset}+{len(data)}",
                     lambda: os.pwrite(handle.fd, data, offset))
        handle.content.extend(bytes(max(0, offset - size)))
        handle.content[offset:offset + len(data)] = data

    def truncate(self, handle):
        size = self.random.choice([0, self.random.randint(0, len(handle.content) + 20)])
        self.change(handle)
        self.attempt(handle.shared, f"truncate {handle.fd} {size}", lambda: os.ftruncate(handle.fd, size))
        handle.content = handle.content[:size].ljust(size, b"\0")

    def close(self, handle):
        self.handles.remove(handle)
        if not self.attempt(handle.shared, f"close {handle.fd}", lambda: os.close(handle.fd)):
            for mount in self.mounts:  # Until then, others can read the bytes that were refused.
                await_releases(mount)
        if not handle.shared and handle.name in FINAL:
            self.promise(handle.content)

    def rename(self):
        mount, source = self.random.randrange(2), self.random.choice(FINAL + 2 * TEMPORARY)
        target = self.random.choice([n for n in (FINAL if source in FINAL else FINAL + TEMPORARY) if n != source])
        others = [h for h in self.handles if h.names & {source, target}]
        for other in others:
            other.shared = True
            other.names |= {source, target}
        content = None if others or source in FINAL else read(self.path(mount, source))
        # The source may be missing, and a published file does not replace another one.
        if self.attempt(not content, f"rename {mount}:{source} {target}",
                        lambda: os.rename(self.path(mount, source), self.path(mount, target))) and target in FINAL:
            self.promise(content)

    def library(self, mount):
        folder = f"{self.mounts[mount]}/{self.folder}"
        return [read(f"{folder}/{name}") or b"" for name in os.listdir(folder)]

    def scan(self):
        mount = self.random.randrange(2)
        if not any(h.changed for h in self.handles):  # Bytes are promised only by close().
            self.log.append(f"scan {mount}")
            for content in self.library(mount):
                self.promise(content)

    def run(self):
        for _ in range(STEPS):
            steps = [self.open] * (3 - len(self.handles)) + [self.rename, self.scan]
            if self.handles:
                handle = self.random.choice(self.handles)
                steps += [lambda: self.write(handle)] * 4 + [lambda: self.close(handle)] * 4
                steps.append(lambda: self.truncate(handle))
            self.random.choice(steps)()
        while self.handles:
            self.close(self.handles[0])
        deadline = time.monotonic() + HANG_S
        while True:
            library = self.library(0)
            lost = [step for content, step in self.expected.items() if not any(c.startswith(content) for c in library)]
            if not lost:
                return len(self.expected)
            assert time.monotonic() < deadline, f"the files of the steps {lost} are not in the library"
            time.sleep(0.05)


def read(path):
    try:
        with open(path, "rb") as f:
            return f.read()
    except OSError as e:
        if e.errno not in (errno.ENOENT, errno.ESTALE):
            raise
        return None


def main():
    first, count, checked = int(sys.argv[3]), int(sys.argv[4]), 0
    for seed in range(first, first + count):
        one = Round(sys.argv[1:3], seed)
        try:
            checked += one.run()
        except AssertionError as e:
            print("\n".join(f"{n} {line}" for n, line in enumerate(one.log, 1)))
            sys.exit(f"seed {seed}: {e}")
    print(f"{count} seeds, {checked} files found")
    assert checked >= count, "the sequences promise too few files"


main()
