#!/usr/bin/env python3
"""Write a file as a torrent client does: in pieces, in random order, trusting write().

pieces.py SOURCE TARGET [--share FIRST END] [--fsync] [--piece BYTES]
"""
import argparse
import os
import random


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('source')
    parser.add_argument('target')
    parser.add_argument('--share', type=int, nargs=2, default=(0, 100), help='of the pieces, in percent')
    parser.add_argument('--fsync', action='store_true', help='commit each piece')
    parser.add_argument('--piece', type=int, default=256 << 10)
    settings = parser.parse_args()
    with open(settings.source, 'rb') as source:
        data = source.read()
    offsets = list(range(0, len(data), settings.piece))
    random.Random(1).shuffle(offsets)
    first, end = (len(offsets) * percent // 100 for percent in settings.share)
    fd = os.open(settings.target, os.O_RDWR | os.O_CREAT, 0o644)
    os.ftruncate(fd, len(data))
    for at in offsets[first:end]:
        os.pwrite(fd, data[at:at + settings.piece], at)
        if settings.fsync:
            os.fsync(fd)
    os.close(fd)


if __name__ == '__main__':
    main()
