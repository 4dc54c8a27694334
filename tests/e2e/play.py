#!/usr/bin/env python3
"""Reads a film at playback pace while storage nodes are frozen: how long the longest read took.

play.py FILE SAME MIB_PER_S SECONDS [PID... | COMMAND...]: reads FILE, whose bytes must be those of SAME, in
pieces of 128 KiB; at its end it starts again. A slow machine reads as many bytes, and takes longer.
After a third of them the processes are stopped (SIGSTOP), and nobody continues them here;
or the command is run. SIGTERM ends it sooner.
Prints the longest read before that and after it, in ms. Exit code 1: other bytes.
"""
import os
import signal
import subprocess
import sys
import time

PIECE = 128 << 10


def disturb(how):
    if how[0].isdigit():
        for pid in how:
            os.kill(int(pid), signal.SIGSTOP)
    else:
        subprocess.run(how, check=True)


def main():
    film, same = open(sys.argv[1], "rb", buffering=0), open(sys.argv[2], "rb")
    rate, seconds = float(sys.argv[3]) * (1 << 20), float(sys.argv[4])
    later = sys.argv[5:]
    began, longest, done = time.monotonic(), [0.0, 0.0], 0
    ended = []
    signal.signal(signal.SIGTERM, lambda *_: ended.append(True))
    while not ended and done < seconds * rate:
        if later and done > seconds * rate / 3:
            disturb(later)
            later = None
        before = time.monotonic()
        data = film.read(PIECE)
        took = time.monotonic() - before
        if data != same.read(len(data) or 1) or not (data or done):
            sys.exit(f"other bytes at {done}")
        if not data:
            film.seek(0)
            same.seek(0)
        phase = 0 if later else 1
        longest[phase] = max(longest[phase], took)
        done += len(data)
        time.sleep(max(0, began + done / rate - time.monotonic()))
    print(f"{longest[0] * 1000:.0f} {longest[1] * 1000:.0f}")


if __name__ == "__main__":
    main()
