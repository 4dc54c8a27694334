#!/usr/bin/env python3
"""Reads files in every way that programs use, and says which way does not give what the others give.

    read_ways.py FOLDER FILE...

Each open of a file may have a text of its own (`.vstack/status`), so each way is held against the size that fstat names
for the same descriptor, and against plain reads of it. FOLDER is on another file system: copies go there.
"""

import errno
import functools
import http.client
import http.server
import json
import mmap
import os
import shutil
import subprocess
import sys
import threading

from timing import HANG_S


def plain(fd):
    at, parts = 0, []
    while part := os.pread(fd, 1000, at):
        parts.append(part)
        at += len(part)
    return b"".join(parts)


def by_sendfile(fd, size, to):
    at = 0
    while n := os.sendfile(to, fd, at, 1 << 20):
        at += n


def by_copy_file_range(fd, size, to):
    at = 0
    try:
        while n := os.copy_file_range(fd, to, 1 << 20, at, at):
            at += n
    except OSError as e:
        if e.errno != errno.EXDEV or at != 0:
            raise
        os.write(to, plain(fd))  # two file systems: the caller is told, and reads


def by_splice(fd, size, to):
    out, into = os.pipe()
    at = 0
    while n := os.splice(fd, into, 4096, at):
        at += n
        while n:
            n -= os.splice(out, to, n)
    os.close(out)
    os.close(into)


def by_mmap(fd, size, to):
    if size:
        with mmap.mmap(fd, size, access=mmap.ACCESS_READ) as m:
            os.write(to, m[:])


def by_private_map(fd, size, to):
    if size:
        with mmap.mmap(fd, size, flags=mmap.MAP_PRIVATE, prot=mmap.PROT_READ) as m:
            os.write(to, m[:])


def read_open(path, copy):
    for way in (by_sendfile, by_copy_file_range, by_splice, by_mmap, by_private_map):
        fd, to = os.open(path, os.O_RDONLY), os.open(copy, os.O_RDWR | os.O_CREAT | os.O_TRUNC, 0o644)
        size = os.fstat(fd).st_size
        way(fd, size, to)
        want, got = plain(fd), plain(to)
        if not size == len(want) == len(got) or got != want:
            raise ValueError(f"{way.__name__}: st_size {size}, {len(got)} bytes, {len(want)} by read")
        if size != os.fstat(fd).st_size:
            raise ValueError(f"its size changed from {size} to {os.fstat(fd).st_size} while it was open")
        os.close(fd)
        os.close(to)


def check_copy(path, way, data, empty):
    """A copy made by another program: whole, as far as the text itself can tell."""
    if empty:
        if data:
            raise ValueError(f"{way}: {len(data)} bytes of an empty file")
        return
    try:
        json.loads(data)
    except ValueError as e:
        raise ValueError(f"{way}: {len(data)} bytes, not one whole text: {e}") from e


def copies(path, copy, empty):
    commands = {"cat": f'cat "{path}" >"{copy}"', "cp": f'cp "{path}" "{copy}"', "cp -a": f'cp -a "{path}" "{copy}"',
                "dd": f'dd if="{path}" of="{copy}" bs=512 status=none', "tail": f'tail -c +1 "{path}" >"{copy}"',
                "install": f'install -m 644 "{path}" "{copy}"', "rsync": f'rsync "{path}" "{copy}"'}
    for way, command in commands.items():
        if os.path.exists(copy):
            os.unlink(copy)
        subprocess.run(command, shell=True, check=True)
        with open(copy, "rb") as f:
            check_copy(path, way, f.read(), empty)
    for way in (shutil.copyfile, shutil.copy2):
        os.unlink(copy)
        way(path, copy)
        with open(copy, "rb") as f:
            check_copy(path, way.__name__, f.read(), empty)


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def served(path, empty):
    handler = functools.partial(Quiet, directory=os.path.dirname(path))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for _ in range(3):
            c = http.client.HTTPConnection("127.0.0.1", server.server_port, timeout=HANG_S)
            c.request("GET", "/" + os.path.basename(path))
            answer = c.getresponse()
            body = answer.read()
            if answer.status != 200 or int(answer.headers["Content-Length"]) != len(body):
                raise ValueError(f"web server: {answer.status}, Content-Length {answer.headers['Content-Length']}, "
                                 f"{len(body)} bytes")
            check_copy(path, "web server", body, empty)
            c.close()
        server.shutdown()


def main():
    copy = os.path.join(sys.argv[1], "copy")
    for path in sys.argv[2:]:
        empty = os.path.basename(path) == ".ignore"
        try:
            read_open(path, copy)
            copies(path, copy, empty)
            served(path, empty)
        except (OSError, ValueError, subprocess.CalledProcessError) as e:
            print(f"{path}: {e}")
            sys.exit(1)


main()
