#!/usr/bin/env python3
"""Plays videos in a loop until SIGTERM, and compares every byte.

streams.py ORIGINALS MOUNT BYTES_PER_S NAME...: one stream for each name. A player buffers BUFFER_S seconds, and stalls
if a read returns after that buffer has run out. The page cache is bypassed. Prints the number of stalls and the
longest read in ms; each stall is also reported on standard error. Exit status 1: an error or a wrong byte.
"""
import concurrent.futures
import os
import signal
import sys
import threading
import time

PIECE = 128 << 10
BUFFER_S = 5
ending = threading.Event()


def play(original, path, rate):
    with open(original, "rb", buffering=0) as expected, open(path, "rb", buffering=0) as video:
        size, offset = os.fstat(expected.fileno()).st_size, 0
        stalls, longest, empty_at = 0, 0.0, time.monotonic() + BUFFER_S
        while not ending.wait(max(0, empty_at - BUFFER_S - time.monotonic())):
            if offset == 0:
                os.posix_fadvise(video.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            began = time.monotonic()
            data = os.pread(video.fileno(), PIECE, offset)
            now = time.monotonic()
            if data != os.pread(expected.fileno(), PIECE, offset):
                raise ValueError(f"{path}: wrong bytes at {offset}")
            if now > empty_at:
                print(f"{time.strftime('%T')} {path}: stalled for {now - empty_at:.1f} s", file=sys.stderr)
                stalls += 1
                empty_at = now + BUFFER_S
            longest = max(longest, now - began)
            empty_at += len(data) / rate
            offset = (offset + len(data)) % size
        return stalls, longest


def main(originals, mount, rate, *names):
    signal.signal(signal.SIGTERM, lambda *_: ending.set())
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        streams = [pool.submit(play, f"{originals}/{name}", f"{mount}/{name}", int(rate)) for name in names]
        concurrent.futures.wait(streams, return_when=concurrent.futures.FIRST_EXCEPTION)
        ending.set()
        results = [stream.result() for stream in streams]
    print(sum(stalls for stalls, _ in results), round(max(longest for _, longest in results) * 1000))


main(*sys.argv[1:])
