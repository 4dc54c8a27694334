#!/usr/bin/env python3
"""Imitates a photo of iOS 18: one Exif item describes both the picture and its tone map.

    heic_of_ios18.py FILE
"""

import subprocess
import sys
from struct import pack, unpack

WIDTH, HEIGHT = 320, 240
subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", f"testsrc2=s={WIDTH}x{HEIGHT}",
                "-frames:v", "1", "-pix_fmt", "yuv420p", "-c:v", "libx265", "-x265-params", "log-level=none",
                "-tag:v", "hvc1", "-f", "mp4", sys.argv[1]], check=True)
with open(sys.argv[1], "rb") as file:
    MP4 = file.read()


def find(kind):
    at = MP4.index(kind) - 4
    return MP4[at:at + unpack(">I", MP4[at:at + 4])[0]]


def box(kind, *parts):
    return pack(">I", 8 + sum(map(len, parts))) + kind + b"".join(parts)


def full_box(kind, version, *parts):
    return box(kind, pack(">I", version << 24), *parts)


ITEMS = {b"hvc1": find(b"mdat")[8:], b"Exif": b"\0\0\0\0MM\0*\0\0\0\x08\0\0\0\0\0\0", b"tmap": bytes(62)}


def head(data_at):
    infos, places = [], []
    for number, (kind, data) in enumerate(ITEMS.items(), 1):
        infos.append(full_box(b"infe", 2, pack(">HH", number, 0), kind, b"\0"))
        places.append(pack(">HHHII", number, 0, 1, data_at, len(data)))
        data_at += len(data)
    return box(b"ftyp", b"heic\0\0\0\0mif1heictmap") + full_box(
        b"meta", 0, full_box(b"hdlr", 0, bytes(4), b"pict", bytes(13)), full_box(b"pitm", 0, pack(">H", 1)),
        full_box(b"iinf", 0, pack(">H", 3), *infos), full_box(b"iref", 0, box(b"cdsc", pack(">HHHH", 2, 2, 1, 3))),
        full_box(b"iloc", 0, b"\x44\0", pack(">H", 3), *places),
        box(b"iprp", box(b"ipco", find(b"hvcC"), full_box(b"ispe", 0, pack(">II", WIDTH, HEIGHT))),
            full_box(b"ipma", 0, pack(">IHBBB", 1, 1, 2, 0x81, 2))))


with open(sys.argv[1], "wb") as file:
    file.write(head(len(head(0)) + 8) + box(b"mdat", *ITEMS.values()))
