#!/usr/bin/env python3
"""deploy_load.py MOUNT ORIGINAL STREAMS DIR: plays MOUNT/video with STREAMS players, and uploads files meanwhile.

Each player reads at 4 Mbit/s past the page cache, and compares with ORIGINAL. It ends when DIR/stop exists. In DIR:
  uploaded   the name of each upload that fsync and close have acknowledged; its content is that of DIR/upload
  failed     a line for each failed upload
  errors     a line for each failed or wrong read
  reads      the duration of each read, in milliseconds"""

import os
import sys
import threading
import time

PIECE = 256 << 10
PIECE_S = 0.5
mount, original, streams, directory = sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4]


def note(name, text):
    with open(os.path.join(directory, name), "a") as f:
        f.write(f"{text}\n")


def is_stopped():
    return os.path.exists(os.path.join(directory, "stop"))


def play(video, number):
    expected = os.open(original, os.O_RDONLY)
    pieces = os.fstat(expected).st_size // PIECE
    piece = number * pieces // streams
    while not is_stopped():
        offset, began = piece % pieces * PIECE, time.monotonic()
        try:
            os.posix_fadvise(video, 0, 0, os.POSIX_FADV_DONTNEED)
            if os.pread(video, PIECE, offset) != os.pread(expected, PIECE, offset):
                note("errors", f"wrong bytes at {offset}")
        except OSError as error:
            note("errors", f"{time.strftime('%T')} {error} at {offset}")
        took = time.monotonic() - began
        note("reads", round(took * 1000))
        time.sleep(max(0, PIECE_S - took))
        piece += 1


def upload():
    with open(os.path.join(directory, "upload"), "rb") as f:
        content = f.read()
    while not is_stopped():
        name = f"upload-{time.time_ns()}"
        try:
            with open(os.path.join(mount, name), "wb") as f:
                f.write(content)
                f.flush()
                os.fsync(f.fileno())
            note("uploaded", name)
        except OSError as error:
            note("failed", f"{time.strftime('%T')} {error}")
        time.sleep(1)


for n in range(streams):
    threading.Thread(target=play, args=(os.open(os.path.join(mount, "video"), os.O_RDONLY), n)).start()
upload()
