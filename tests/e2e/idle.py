#!/usr/bin/env python3
"""Waits until nothing is written any more, and says what is.

    idle.py SECONDS [--journal PORT [--beats KIND,KIND]] [DIR...]

Ends with 0 once SECONDS have passed in which no file below any DIR changed and no entry came into
the journal of the metadata replica at PORT, but for those KINDs (meta/model/kinds.h) that are stated
heartbeats. Ends with 1 when that has not happened in SECONDS + HANG_S. Prints a line for each change."""

import argparse
import os
import re
import struct
import sys
import time
from pathlib import Path

from meta_writers import Meta
from timing import HANG_S

ENTRIES, WAIT_MS, HINT = 19, 500, 1
KINDS_H = (Path(__file__).parents[2] / "meta/model/kinds.h").read_text(encoding="utf-8")
KINDS = {int(number): name for name, number in re.findall(r"NS_E_(\w+) = (\d+)", KINDS_H)}


def files_below(tops):
    found = {}
    for top in tops:
        for folder, _, names in os.walk(top):
            for name in names:
                path = os.path.join(folder, name)
                try:
                    s = os.lstat(path)
                except FileNotFoundError:
                    continue
                found[path] = (s.st_size, s.st_blocks, s.st_mtime_ns)
    return found


def entries(meta, after):
    """The newest slot, and the kinds of the entries behind `after`; waits for one."""
    status, body = meta.ask(ENTRIES, struct.pack("<QI", after, WAIT_MS), flags=HINT)
    assert status == 0, "entries: %d" % status
    slot, reset, length = struct.unpack_from("<QBI", body)
    kinds, at = [], 13
    while at < 13 + length:
        _, size = struct.unpack_from("<QI", body, at)
        kinds.append(KINDS[body[at + 13]] if size > 0 else "NOP")
        at += 12 + size
    return slot, [] if reset else kinds


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("seconds", type=float)
    parser.add_argument("--journal", type=int)
    parser.add_argument("--beats", default="")
    parser.add_argument("dirs", nargs="*")
    args = parser.parse_intermixed_args()
    meta = Meta(args.journal) if args.journal else None
    slot = entries(meta, 0)[0] if meta else 0
    seen = files_below(args.dirs)
    began = last = time.monotonic()
    while time.monotonic() - last < args.seconds:
        kinds = []
        if meta:
            slot, kinds = entries(meta, slot)
        else:
            time.sleep(WAIT_MS / 1000)
        now, changed = time.monotonic(), files_below(args.dirs)
        said = ["entry " + kind for kind in kinds]
        said += ["file " + path for path in sorted(changed.keys() | seen.keys()) if changed.get(path) != seen.get(path)]
        seen = changed
        for line in said:
            print("%6.1f s  %s" % (now - began, line), flush=True)
        if any(line[6:] not in args.beats.split(",") for line in said):
            last = now
        if now - began > HANG_S + args.seconds:
            sys.exit("never idle for %g s" % args.seconds)


main()
