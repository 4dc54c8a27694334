#!/usr/bin/env python3
"""Copy standard input to standard output no faster than a player reads.

    paced_cat.py MIB_PER_S

It never catches up after a delay, so the mount takes it for playback on a machine of any speed.
"""

import os
import sys
import time

bytes_per_s = float(sys.argv[1]) * (1 << 20)
# With PYTHONUNBUFFERED, sys.stdout.buffer drops the rest of a write that a stop of the process interrupts.
with open(1, "wb") as out:
    while piece := os.read(0, 1 << 17):
        out.write(piece)
        time.sleep(len(piece) / bytes_per_s)
