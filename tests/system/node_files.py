"""Reads the fragments of a stopped node from its files, without the product (docs/FORMAT.md, "Records")."""
import errno
import glob
import os
import struct
import zlib

BLOCK, FIRST_RECORD = 4096, 8192
DATA, TOMB = 1, 2
# magic, type, blocks, offset, birth, chunk, fragment number, generation, payload length
HEADER = struct.Struct('<4s2xH4xI24xQQ16sB3xIQ')
TOMB_ENTRY = struct.Struct('<16sIB19xQ')  # chunk, generation, fragment number, birth


def records(fd):
    """Yield (type, key, birth, payload). Deleted records may have become holes."""
    at = FIRST_RECORD
    while True:
        try:
            at = os.lseek(fd, at, os.SEEK_DATA)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            return
        header = os.pread(fd, HEADER.size, at).ljust(HEADER.size, b'\0')
        magic, kind, blocks, offset, birth, chunk, number, generation, length = HEADER.unpack(header)
        is_record = magic == b'VSRC' and offset == at
        if is_record:
            yield kind, (chunk, generation, number), birth, os.pread(fd, length, at + BLOCK)
        at += BLOCK * (blocks if is_record else 1)


def fragments(directory):
    """Return {(chunk, fragment): checksum}. Compaction does not change the result."""
    newest, deleted_below = {}, {}
    for path in glob.glob(directory + '/sb-*.dat'):
        with open(path, 'rb') as file:
            for kind, key, birth, payload in records(file.fileno()):
                if kind == DATA:
                    newest[key] = max(newest.get(key, (0, 0)), (birth, zlib.crc32(payload)))
                elif kind == TOMB and len(payload) % TOMB_ENTRY.size == 0:
                    for *target, below in TOMB_ENTRY.iter_unpack(payload):
                        deleted_below[tuple(target)] = max(deleted_below.get(tuple(target), 0), below)
    return {(key[0].hex(), f'{key[2]:02x}.{key[1]:08x}'): checksum for key, (birth, checksum) in newest.items()
            if birth >= deleted_below.get(key, 0)}
