#!/usr/bin/env python3
"""Run the first `vstackfs mirror` to an encrypted backup in a terminal, and type its new key back.

    type_key_back.py SCREEN PROGRAM ARGUMENT...

The file SCREEN gets all that the terminal has shown.
"""
import os
import pty
import re
import sys

screen = bytearray()


def read(fd):
    data = os.read(fd, 4096)
    screen.extend(data)
    if data and screen.endswith(b'from your sheet: '):
        os.write(fd, re.search(rb'key +([-0-9a-f]{39})', screen)[1] + b'\n')
    return data


status = pty.spawn(sys.argv[2:], read)
with open(sys.argv[1], 'wb') as file:
    file.write(screen.replace(b'\r', b''))
sys.exit(status != 0)
