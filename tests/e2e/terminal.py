#!/usr/bin/env python3
"""Run a program in a terminal of its own, as a person would, and end with its exit code.

    terminal.py STEP... -- PROGRAM ARGUMENT...

    see=TEXT       wait until the program has written TEXT since the last step
    key=TEXT       press these keys
    size=COLSxROWS change the size of the window, which begins as 100x30
    make=FILE      make an empty file, for which others wait
    run=COMMAND    run a shell command while the program waits
    log=FILE       at the end, write all that the terminal has shown to FILE

Afterwards the settings of the terminal must be what they were, and the first page must be shown."""

import fcntl
import os
import pty
import select
import struct
import subprocess
import sys
import termios
import time

from timing import HANG_S


def resize(fd, text):
    columns, rows = map(int, text.split("x"))
    fcntl.ioctl(fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))


class Terminal:
    def __init__(self, program):
        ready, go = os.pipe()
        self.seen, self.all = b"", b""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.close(go)
            os.read(ready, 1)  # the window has its size
            os.execvp(program[0], program)
        os.close(ready)
        resize(self.fd, "100x30")
        self.before = termios.tcgetattr(self.fd)
        os.close(go)

    def read(self):
        """False at the end of the program."""
        if not select.select([self.fd], [], [], 0.1)[0]:
            return True
        try:
            got = os.read(self.fd, 65536)
        except OSError:
            return False
        self.seen += got
        self.all += got
        return got != b""

    def see(self, text):
        end = time.monotonic() + HANG_S
        while text.encode() not in self.seen:
            if time.monotonic() > end or not self.read():
                sys.exit("no %r in %s" % (text, self.seen.decode(errors="replace")))
        self.seen = b""

    def end(self):
        end = time.monotonic() + HANG_S
        pid = 0
        while pid == 0:
            self.read()
            if time.monotonic() > end:
                sys.exit("it does not end")
            pid, status = os.waitpid(self.pid, os.WNOHANG)
        while select.select([self.fd], [], [], 0)[0] and self.read():
            pass
        assert termios.tcgetattr(self.fd) == self.before, "the terminal is not as before"
        assert self.all.count(b"\033[?1049h") == self.all.count(b"\033[?1049l"), "the other page is still shown"
        return os.waitstatus_to_exitcode(status)


def main():
    at = sys.argv.index("--")
    t = Terminal(sys.argv[at + 1:])
    log = os.devnull
    for step in sys.argv[1:at]:
        what, text = step.split("=", 1)
        if what == "see":
            t.see(text)
        elif what == "key":
            os.write(t.fd, text.encode().decode("unicode_escape").encode())
        elif what == "size":
            resize(t.fd, text)
        elif what == "run":
            subprocess.run(["bash", "-ec", text], check=True)
        elif what == "log":
            log = text
        else:
            open(text, "w").close()
    code = t.end()
    with open(log, "wb") as f:
        f.write(t.all.replace(b"\r", b""))
    sys.stdout.buffer.write(t.seen)
    sys.exit(code)


main()
