#!/usr/bin/python3
"""Rebuilds the files of a V-Stack library from its disks, without V-Stack.

Each DISK is the directory of a node, or one that has nodes in it. Give all disks that you have, in any order; some
may be missing. The disks are only read. Every chunk is verified, and no existing file is overwritten. A run can be
repeated: it skips files whose size and time are already right. On FAT, exFAT and NTFS, names that Windows forbids
are changed and listed.

The exit status is 0 if everything was proved and written, 1 if a problem was reported, and 2 after a wrong option.

Examples:
  vstack-extract --list /mnt/disk*
  vstack-extract --to /mnt/usb /mnt/disk*
  vstack-extract --to /mnt/usb --only family/wedding.mkv /mnt/disk*
"""
# This is the second implementation of V-Stack's docs/FORMAT.md, whose sections the headings below name. It needs
# Python 3.9. An encrypted library also needs python3-cryptography. isa-l makes it faster, and is optional.

from __future__ import annotations

import argparse
import collections
import contextlib
import ctypes
import errno
import functools
import getpass
import hashlib
import heapq
import hmac
import itertools
import json
import os
import re
import stat
import struct
import sys
import time
import unicodedata
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from typing import NamedTuple, TypeVar

T = TypeVar("T")
U = TypeVar("U")

BLOCK = 4096  # of a node's files
CRC_BLOCK = 65536  # of a fragment's payload
FRAGMENT_MAX = 16 << 20
CHUNK, SEGMENT = 1, 2  # types of ids
ROOT_INODE, SNAPSHOT_INODE, LOG_INODE = 1, 3, 4
HISTORY_SESSIONS = 1 << 32  # Each restore or salvage takes its session numbers from a higher block of this size.
RUN_ENTRY = 28
NODES_OF_A_WRITE = 2  # A change may be on so few nodes, if the others were down.
UNNAMED_FOLDER = b"vstack-unnamed"
INCOMPLETE_SUFFIX = b".vstack-incomplete"
PROGRESS_S = 5
NAME_MAX = 255
LARGE_FILE = 1 << 32  # FAT32 holds only smaller ones.
FAT_FIRST_NS = 315619200 * 10**9  # 1980-01-02, which FAT can store in every time zone


class Unreadable(Exception):
    """Something is missing or damaged. The rest of the library may be fine."""


class Fatal(Exception):
    """The run cannot continue."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Unreadable(otherwise)


def require_format(found: int, newest: int, what: str) -> None:
    if found > newest:
        raise Fatal(f"{what} has format {found}, which is newer than this program; use the copy on the disks")


class Fields:
    """Reads little-endian fields, one after the other."""

    def __init__(self, data: bytes, at: int = 0) -> None:
        self.data, self.at = data, at

    def left(self) -> int:
        return len(self.data) - self.at

    def raw(self, count: int) -> bytes:
        require(count <= self.left(), "a record is too short")
        self.at += count
        return self.data[self.at - count:self.at]

    def number(self, count: int) -> int:
        return int.from_bytes(self.raw(count), "little")

    def blob(self) -> bytes:
        return self.raw(self.number(4))

    def time_ns(self) -> int:
        return int.from_bytes(self.raw(8), "little", signed=True) * 10**9 + self.number(4)


def printable(name: bytes | str) -> str:
    """A name must not send control sequences to the terminal."""
    text = os.fsencode(name).decode("utf-8", "backslashreplace")
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in text)


def date_of(time_ns: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(time_ns // 10**9))


class Report:
    """Writes to standard error, and counts the problems."""

    def __init__(self) -> None:
        self.problems = 0
        self.progress_at = time.monotonic() + PROGRESS_S

    def note(self, text: str) -> None:
        sys.stderr.write(f"vstack-extract: {text}\n")

    def problem(self, text: str) -> None:
        self.problems += 1
        self.note(text)

    def progress(self, text: str) -> None:
        if time.monotonic() >= self.progress_at:
            self.progress_at = time.monotonic() + PROGRESS_S
            self.note(text)


def read_ahead(function: Callable[[T], U], items: Iterable[T], depth: int) -> Iterator[U]:
    """Like map(), but up to `depth` calls run in advance, so that all disks work at the same time."""
    with ThreadPoolExecutor(depth) as pool:
        running: collections.deque[Future[U]] = collections.deque()
        for item in items:
            running.append(pool.submit(function, item))
            if len(running) == depth:
                yield running.popleft().result()
        while running:
            yield running.popleft().result()


# ---- CRC-32C ----

isal: ctypes.CDLL | None = None


def load_isal() -> None:
    global isal
    with contextlib.suppress(OSError):
        isal = ctypes.CDLL("libisal.so.2")
        isal.crc32_iscsi.restype = ctypes.c_uint32
        isal.crc32_iscsi.argtypes = [ctypes.c_char_p, ctypes.c_int, ctypes.c_uint32]


CRC_TABLE = [functools.reduce(lambda c, _: c >> 1 ^ 0x82F63B78 * (c & 1), range(8), n) for n in range(256)]


def crc_fold(data: bytes) -> bytes:
    """Return 209 words that have the same CRC remainder as `data`, which is much longer.

    x^209 + x^144 + x^54 + x^39 + x^14 + 1 is a multiple of the CRC's polynomial, and stays one if x is replaced
    by x^(2^n). So a word of 2^n bytes can be removed by adding it to five later words. Python adds long words
    about 30 times faster than it looks bytes up in a table.
    """
    size = 1 << (len(data) // 2048).bit_length()
    data = bytes(-len(data) % size) + data
    words = [int.from_bytes(data[at:at + size], "little") for at in range(0, len(data), size)]
    for i in range(len(words) - 209):
        for distance in (209 - 144, 209 - 54, 209 - 39, 209 - 14, 209):
            words[i + distance] ^= words[i]
    return b"".join(word.to_bytes(size, "little") for word in words[-209:])


def crc32c(data: bytes, seed: int = 0) -> int:
    crc = seed ^ 0xFFFFFFFF
    if isal is not None:
        return int(isal.crc32_iscsi(data, len(data), crc)) ^ 0xFFFFFFFF
    if len(data) > 2 * BLOCK:
        # The start value has the same effect as if it were added to the first four bytes.
        data, crc = (int.from_bytes(data[:4], "little") ^ crc).to_bytes(4, "little") + data[4:], 0
        while len(data) > 2 * BLOCK:
            data = crc_fold(data)
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 255] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def unseal(data: bytes, magic: bytes, newest: int, what: str) -> tuple[int, Fields]:
    """Check a record that has a magic, a format byte and a final CRC. Return its format and its other fields."""
    is_intact = data[:4] == magic and crc32c(data[:-4]) == int.from_bytes(data[-4:], "little")
    require(len(data) > 8 and is_intact, f"{what} is damaged")
    require_format(data[4], newest, what)
    return data[4], Fields(data[:-4], 5)


# ---- "Erasure code" ----

POWERS = list(itertools.accumulate(range(254), lambda x, _: x << 1 ^ (0x11D if x & 0x80 else 0), initial=1))
LOGARITHMS = {power: exponent for exponent, power in enumerate(POWERS)}


def multiply(a: int, b: int) -> int:
    return POWERS[(LOGARITHMS[a] + LOGARITHMS[b]) % 255] if a and b else 0


def inverse(a: int) -> int:
    return POWERS[-LOGARITHMS[a]]


@functools.cache
def products(factor: int) -> bytes:
    return bytes(multiply(factor, x) for x in range(256))


def code_row(k: int, number: int) -> list[int]:
    """Return the factors by which the k data fragments are combined into fragment `number`."""
    return [int(number == j) if number < k else inverse(number ^ j) for j in range(k)]


@functools.cache
def decoding_rows(numbers: tuple[int, ...]) -> list[list[int]]:
    """Invert the rows of these k fragments, by Gauss-Jordan elimination."""
    k = len(numbers)
    rows = [code_row(k, number) + code_row(k, i) for i, number in enumerate(numbers)]
    for j in range(k):
        pivot = rows.pop(next(i for i in range(j, k) if rows[i][j]))
        pivot = [multiply(x, inverse(pivot[j])) for x in pivot]
        rows = [[x ^ multiply(row[j], y) for x, y in zip(row, pivot)] for row in rows]
        rows.insert(j, pivot)
    return [row[k:] for row in rows]


def combine(factors: Sequence[int], pieces: Sequence[bytes]) -> bytes:
    """Return the sum of the pieces, each multiplied by its factor."""
    k, size = len(pieces), len(pieces[0])
    assert all(len(piece) == size for piece in pieces)
    if isal is not None:
        tables, result = ctypes.create_string_buffer(32 * k), ctypes.create_string_buffer(size)
        isal.ec_init_tables(k, 1, bytes(factors), tables)
        targets = (ctypes.c_void_p * 1)(ctypes.addressof(result))
        isal.ec_encode_data(size, k, 1, tables, (ctypes.c_char_p * k)(*pieces), targets)
        return result.raw
    total = 0
    for factor, piece in zip(factors, pieces):
        total ^= int.from_bytes(piece.translate(products(factor)), "little")
    return total.to_bytes(size, "little")


def data_fragments(k: int, pieces: dict[int, bytes]) -> list[bytes]:
    """Return the k data fragments, given at least k fragments by their number."""
    require(len(pieces) >= k, "too few of its fragments are intact")
    numbers = tuple(sorted(pieces)[:k])
    sources = [pieces[number] for number in numbers]
    if k == 1:  # replication
        return sources
    return [pieces[j] if j in pieces else combine(decoding_rows(numbers)[j], sources) for j in range(k)]


# ---- "Encrypted blocks", "Key slots" ----

def derive(key: bytes, purpose: bytes, id_: bytes) -> bytes:
    return hmac.digest(key, purpose + id_ + b"\1", "sha256")


def decrypt(key: bytes, id_: bytes, stored: bytes) -> bytes:
    try:
        from cryptography.exceptions import InvalidTag
        from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    except ImportError:
        raise Fatal("the library is encrypted; install the package python3-cryptography") from None
    cipher = AESGCM(derive(key, b"vs chunk", id_))
    blocks = [stored[at:at + 65536] for at in range(0, len(stored), 65536)]
    require(all(len(block) > 32 and block[:4] == b"VSE1" for block in blocks), "it is not encrypted as expected")
    length = len(stored) - 32 * len(blocks)
    try:
        return b"".join(cipher.decrypt(block[4:16], block[16:], struct.pack("<QQ", length, 65504 * n))
                        for n, block in enumerate(blocks))
    except InvalidTag:
        raise Unreadable("it cannot be decrypted") from None


def decrypt_hash(key: bytes, stored: bytes) -> bytes:
    from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
    return Cipher(algorithms.AES(derive(key, b"vs whole", bytes(16))), modes.ECB()).decryptor().update(stored)


def read_secret(key_file: str | None) -> bytes:
    if key_file is not None:
        with open(key_file, "rb") as file:
            return file.read(1 << 17).removesuffix(b"\n")
    if not sys.stdin.isatty():
        raise Fatal("the library is encrypted; give its key with --key-file FILE")
    return os.fsencode(getpass.getpass("Passphrase of the library: "))


def unlock(slots_text: bytes, secret: bytes) -> bytes:
    """Return the key of the library."""
    slots = json.loads(slots_text)
    require_format(slots["format"], 1, "the list of keys")
    mark = b"\xef\xbb\xbf"
    bare = secret.removeprefix(mark).removesuffix(b"\r")
    forms = [bare]
    with contextlib.suppress(UnicodeDecodeError):
        text = bare.decode()
        forms += [unicodedata.normalize("NFC", text).encode(), unicodedata.normalize("NFD", text).encode()]
    spellings = dict.fromkeys([secret, *map(b"".join, itertools.product((b"", mark), forms, (b"", b"\r")))])
    for spelling, slot in itertools.product(spellings, slots["slots"]):
        wrapping = hashlib.scrypt(hashlib.sha256(spelling).hexdigest().encode(), salt=bytes.fromhex(slot["salt"]),
                                  n=1 << slot["log_n"], r=slot["r"], p=slot["p"], maxmem=300 << 20, dklen=32)
        with contextlib.suppress(Unreadable):
            return decrypt(wrapping, bytes(16), bytes.fromhex(slot["wrapped"]))
    raise Fatal("this key does not unlock the library")


# ---- "Storage node" ----

class Entry(NamedTuple):
    """An entry of a node's index."""
    id: bytes
    generation: int
    number: int
    file: int
    block: int
    length: int
    birth: int


ENTRY = struct.Struct("<16sIB3xIII4xQ")
TOMB_ENTRY = struct.Struct("<16sIB19xQ")
FILE_ITEM = struct.Struct("<QQQ32xI4x")  # id, salt, covered offset, state
DEAD_RANGE_BYTES = 24
DATA_RECORD, TOMB_RECORD, DOOMED = 1, 2, 4


class Fragment(NamedTuple):
    number: int
    k: int
    m: int
    chunk_length: int
    inode: int
    session: int
    crcs: bytes
    payload: bytes

    def intact_block(self, n: int) -> bytes | None:
        block = self.payload[n * CRC_BLOCK:(n + 1) * CRC_BLOCK]
        return block if crc32c(block).to_bytes(4, "little") == self.crcs[4 * n:4 * n + 4] else None


def sequence_of(id_: bytes) -> int:
    return int.from_bytes(id_[6:14], "big")


def by_sequence(id_: bytes) -> bytes:
    return id_[6:] + id_[:6]


def is_header(block: bytes, magic: bytes, seed: int = 0) -> bool:
    if len(block) != BLOCK or block[:4] != magic:
        return False
    if crc32c(block[:8] + bytes(4) + block[12:], seed) != int.from_bytes(block[8:12], "little"):
        return False
    require_format(int.from_bytes(block[4:6], "little"), 4 if magic == b"VSID" else 2, "a node")
    return True


class Node:
    """The index of one node: its checkpoint, which is searched in place, and the changes since then."""

    def __init__(self, path: str, report: Report) -> None:
        self.path = path
        names = os.listdir(path)
        self.files = sorted(int(name[3:19], 16) for name in names if re.fullmatch(r"sb-[0-9a-f]{16}\.dat", name))
        self.cluster, self.uuid = self.identify()
        self.salts: dict[int, int] = {}
        self.covered: dict[int, int] = {}
        self.newer: dict[bytes, dict[tuple[int, int], Entry]] = {}  # A file of 0 removes the key.
        self.deleted_below: dict[tuple[bytes, int, int], int] = {}
        self.checkpoint = self.entries_at = self.entry_count = 0
        checkpoints = sorted((name for name in names if re.fullmatch(r"idx-[0-9a-f]{16}\.ckpt", name)), reverse=True)
        if not any(self.load_checkpoint(name) for name in checkpoints) and self.files:
            report.note(f"{printable(path)} has no intact index, so all of it is scanned")
        for file in self.files:
            report.progress(f"scanning {printable(path)}")
            self.scan(file)

    def read(self, name: str, offset: int, length: int) -> bytes:
        """What cannot be read is missing from the result."""
        try:
            with open(os.path.join(self.path, name), "rb", buffering=0) as file:
                return os.pread(file.fileno(), length, offset)
        except PermissionError as error:
            raise Fatal(f"{printable(error.filename)}: permission denied; run this as root") from None
        except OSError:
            return b""

    def first_header(self, name: str, magic: bytes) -> bytes | None:
        copies = (self.read(name, offset, BLOCK) for offset in (0, BLOCK))
        return next((block for block in copies if is_header(block, magic)), None)

    def identify(self) -> tuple[bytes, bytes]:
        if block := self.first_header("store.id", b"VSID"):
            return block[12:28], block[28:44]
        for file in self.files:
            if block := self.first_header(f"sb-{file:016x}.dat", b"VSSB"):
                return block[16:32], block[32:48]
        raise Unreadable("its identity is damaged")

    def take_items(self, header: bytes, items: bytes) -> int:
        """Take the files from a checkpoint or increment. Return the length of all items before the entries."""
        files_length = Fields(header, 12).number(4) * FILE_ITEM.size
        for file, salt, covered, state in FILE_ITEM.iter_unpack(items[:files_length]):
            self.salts[file] = salt
            self.covered[file] = sys.maxsize if state == DOOMED else covered
        return files_length + Fields(header, 96).number(4) * DEAD_RANGE_BYTES

    def load_checkpoint(self, name: str) -> bool:
        header, digest = self.read(name, 0, BLOCK), hashlib.sha256()
        if not is_header(header, b"VSCK") or header[24:56] != self.cluster + self.uuid:
            return False
        hashed = os.path.getsize(os.path.join(self.path, name)) - 32
        for offset in range(0, hashed, 1 << 20):
            digest.update(self.read(name, offset, min(1 << 20, hashed - offset)))
        if digest.digest() != self.read(name, hashed, 32):
            return False
        files = self.read(name, BLOCK, Fields(header, 12).number(4) * FILE_ITEM.size)
        self.entries_at = BLOCK + self.take_items(header, files)
        self.entry_count = Fields(self.read(name, hashed - 8, 8)).number(8)
        self.checkpoint = os.open(os.path.join(self.path, name), os.O_RDONLY)
        self.load_journal(name.replace(".ckpt", ".jnl"), digest.digest())
        return True

    def load_journal(self, name: str, previous: bytes) -> None:
        offset = 0
        while is_header(header := self.read(name, offset, BLOCK), b"VSJN") and header[104:136] == previous:
            files, dead, entries = (Fields(header, at).number(4) for at in (12, 96, 100))
            length = files * FILE_ITEM.size + dead * DEAD_RANGE_BYTES + entries * ENTRY.size
            payload = self.read(name, offset + BLOCK, min(length + -length % BLOCK, 64 << 20))
            if hashlib.sha256(payload).digest() != header[136:168]:
                return
            for entry in map(Entry._make, ENTRY.iter_unpack(payload[self.take_items(header, payload):length])):
                self.newer.setdefault(entry.id, {})[entry.generation, entry.number] = entry
            previous = hashlib.sha256(header).digest()
            offset += BLOCK + len(payload)

    def is_record(self, header: bytes, file: int, offset: int) -> bool:
        seed = crc32c(self.salts.get(file, 0).to_bytes(8, "little"))
        return is_header(header, b"VSRC", seed) and header[32:48] == struct.pack("<QQ", file, offset)

    def scan(self, file: int) -> None:
        """Add the records that no checkpoint covers."""
        name = f"sb-{file:016x}.dat"
        offset, size = self.covered.get(file, 2 * BLOCK), os.path.getsize(os.path.join(self.path, name))
        if file not in self.salts and (block := self.first_header(name, b"VSSB")):
            self.salts[file] = Fields(block, 56).number(8)
        while offset + BLOCK <= size:
            header = self.read(name, offset, BLOCK)
            if not self.is_record(header, file, offset):
                offset += BLOCK
                continue
            kind, blocks = struct.unpack_from("<H4xI", header, 6)
            birth, id_, number, generation, length = struct.unpack_from("<Q16sB3xIQ", header, 48)
            if kind == DATA_RECORD:
                entries = self.newer.setdefault(id_, {})
                rival = entries.get((generation, number))
                if rival is None or rival.file == 0 or rival.birth <= birth:
                    entries[generation, number] = Entry(id_, generation, number, file, offset // BLOCK, length, birth)
            elif kind == TOMB_RECORD:
                self.take_tombs(self.read(name, offset + BLOCK, min(length, FRAGMENT_MAX)), header[88:120])
            offset += max(blocks, 1) * BLOCK

    def take_tombs(self, payload: bytes, digest: bytes) -> None:
        if hashlib.sha256(payload).digest() == digest:
            for id_, generation, number, birth in TOMB_ENTRY.iter_unpack(payload):
                key = id_, generation, number
                self.deleted_below[key] = max(birth, self.deleted_below.get(key, 0))

    def saved_entries(self, first: int, end: int) -> list[Entry]:
        if first == end:
            return []
        data = os.pread(self.checkpoint, (end - first) * ENTRY.size, self.entries_at + first * ENTRY.size)
        return list(map(Entry._make, ENTRY.iter_unpack(data)))

    def saved_before(self, id_: bytes) -> int:
        """Return the number of the checkpoint's entries with a lower id."""
        low, high = 0, self.entry_count
        while low < high:
            middle = (low + high) // 2
            if os.pread(self.checkpoint, 16, self.entries_at + middle * ENTRY.size) < id_:
                low = middle + 1
            else:
                high = middle
        return low

    def find(self, id_: bytes) -> list[Entry]:
        saved = self.saved_entries(self.saved_before(id_), self.saved_before(id_ + b"\0"))
        entries = {(entry.generation, entry.number): entry for entry in saved} | self.newer.get(id_, {})
        return [entry for entry in entries.values()
                if entry.file != 0 and entry.birth >= self.deleted_below.get(entry[:3], 0)]

    def saved_ids_backwards(self, first: int, end: int) -> Iterator[bytes]:
        page = 1  # Most ranges are never read beyond their newest id.
        while end > first:
            yield from (entry.id for entry in reversed(self.saved_entries(max(first, end - page), end)))
            end, page = end - page, min(2 * page, 1024)

    def id_streams(self) -> Iterator[Iterator[bytes]]:
        """Yield all ids, also deleted ones, in streams whose sequence numbers descend: one for each owner."""
        yield iter(sorted(self.newer, key=by_sequence, reverse=True))
        end = self.entry_count
        while end > 0:
            first = self.saved_before(self.saved_entries(end - 1, end)[0].id[:6])
            yield self.saved_ids_backwards(first, end)
            end = first

    def fragment(self, entry: Entry, with_payload: bool) -> Fragment | None:
        """Return None unless its header is intact. The payload is not verified."""
        length = min(entry.length, FRAGMENT_MAX) if with_payload else 0
        name, offset = f"sb-{entry.file:016x}.dat", entry.block * BLOCK
        header = self.read(name, offset, BLOCK)
        if not self.is_record(header, entry.file, offset):
            return None
        id_, number, k, m, generation, payload_length = struct.unpack_from("<16sBxBBIQ", header, 56)
        chunk_length, inode, session = struct.unpack_from("<I4xQ8xQ", header, 124)
        is_expected = (id_, generation, number, payload_length) == (*entry[:3], entry.length)
        if not is_expected or k == 0 or payload_length != -(-chunk_length // k):
            return None
        payload = self.read(name, offset + BLOCK, length)
        if len(payload) < length:  # A bad sector must not cost the other blocks.
            payload = b"".join(self.read(name, offset + BLOCK + at, CRC_BLOCK).ljust(CRC_BLOCK, b"\0")
                               for at in range(0, length, CRC_BLOCK))[:length]
        return Fragment(number, k, m, chunk_length, inode, session, header[416:], payload)


def node_paths(path: str, depth: int = 2) -> list[str]:
    names = sorted(os.listdir(path))
    if "store.id" in names or any(re.fullmatch(r"sb-[0-9a-f]{16}\.dat", name) for name in names):
        return [os.path.realpath(path)]
    found = []
    for below in (os.path.join(path, name) for name in names if depth > 0):
        with contextlib.suppress(OSError):
            found += node_paths(below, depth - 1)
    return found


def open_nodes(disks: Sequence[str], report: Report) -> list[Node]:
    def open_node(path: str) -> Node | None:
        try:
            return Node(path, report)
        except (OSError, Unreadable) as error:
            report.note(f"{printable(path)} is left out: {error}")
            return None

    paths: list[str] = []
    for disk in disks:
        try:
            found = node_paths(disk)
            require(found, "there is no node")
            paths += found
        except (OSError, Unreadable) as error:
            report.note(f"{printable(disk)} is left out: {getattr(error, 'strerror', error)}")
    nodes = [node for node in read_ahead(open_node, dict.fromkeys(paths), 32) if node is not None]
    if not nodes:
        raise Fatal("no node was found; mount the disks, and give their directories")
    for node in nodes:
        if node.cluster != nodes[0].cluster:
            raise Fatal(f"{printable(nodes[0].path)} and {printable(node.path)} belong to different libraries")
    return nodes


# ---- "Which fragments combine" ----

def rebuild_by_block(fragments: Sequence[Fragment]) -> bytes:
    """Rebuild each block from those fragments in which it is intact."""
    first = fragments[0]
    stripes = []
    for n in range(-(-len(first.payload) // CRC_BLOCK)):
        intact = {f.number: block for f in fragments if (block := f.intact_block(n)) is not None}
        stripes.append(data_fragments(first.k, intact))
    return b"".join(block for fragment in zip(*stripes) for block in fragment)[:first.chunk_length]


class Chunks:
    """Reads chunks from all nodes."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.nodes = nodes

    def newest_ids(self) -> Iterator[bytes]:
        streams = [stream for node in self.nodes for stream in node.id_streams()]
        return (id_ for id_, _ in itertools.groupby(heapq.merge(*streams, key=by_sequence, reverse=True)))

    def fragments(self, id_: bytes, with_payload: bool = True) -> Iterator[Fragment]:
        """Yield the data fragments first, because they need no decoding."""
        places = [(entry, node) for node in self.nodes for entry in node.find(id_)]
        for entry, node in sorted(places, key=lambda place: (place[0].number, -place[0].generation)):
            if fragment := node.fragment(entry, with_payload):
                yield fragment

    def read(self, id_: bytes, verify: Callable[[bytes], T]) -> T:
        """Return what `verify` makes of the stored chunk. It raises Unreadable unless it can prove the bytes."""
        sets: dict[tuple[int, int], list[Fragment]] = {}
        failure = Unreadable("none of its fragments is on these disks")
        for fragment in self.fragments(id_):
            same_set = sets.setdefault((fragment.k, fragment.chunk_length), [])
            same_set.append(fragment)
            pieces = {f.number: f.payload for f in same_set}
            if len(same_set) == len(pieces) == fragment.k:
                with contextlib.suppress(Unreadable):
                    return verify(b"".join(data_fragments(fragment.k, pieces))[:fragment.chunk_length])
        for same_set in sets.values():
            try:
                return verify(rebuild_by_block(same_set))
            except Unreadable as error:
                failure = error
        raise failure


# ---- "Manifest", "Segment copy" ----

class Piece(NamedTuple):
    """A chunk of a file. A hole has an id of zeros."""
    offset: int
    id: bytes
    length: int
    crc: int
    is_encrypted: bool
    m: int
    is_crc_keyed: bool = False


class Commit(NamedTuple):
    """The file description in a segment copy."""
    inode: int
    base_version: int
    session: int
    mtime_ns: int
    name: bytes
    head: bytes


class Envelope(NamedTuple):
    slots: bytes
    is_encrypted: bool
    content: bytes


class Segment(NamedTuple):
    pieces: list[Piece]
    commit: Commit | None


class Head(NamedTuple):
    size: int
    sha256: bytes | None
    segments: list[tuple[bytes, int, int]]  # id, offset, number of chunks
    is_sha256_keyed: bool


def open_envelope(stored: bytes) -> Envelope:
    version, fields = unseal(stored, b"VSSN", 2, "a list of chunks")
    return Envelope(b"", False, stored) if version == 1 else Envelope(fields.blob(), True, fields.blob())


def decode_segment(copy: bytes) -> Segment:
    _, fields = unseal(copy, b"VSSN", 1, "a list of chunks")
    flags, value = fields.number(1), Fields(fields.blob(), 1)
    require_format(value.number(1), 3, "a list of chunks")
    count, offset, pieces = value.number(2), value.number(8), []
    for id_, length, crc, end, m in struct.iter_unpack("<16sQIB2xB", value.raw(32 * count)):
        pieces.append(Piece(offset, id_, length, crc, bool(end & 128), m, bool(end & 64)))
        offset += length
    if not flags & 1:
        return Segment(pieces, None)
    inode, base_version, session = struct.unpack("<Q8xQQ12x", fields.raw(44))
    mtime_ns, name = fields.time_ns(), fields.raw(fields.number(1))
    return Segment(pieces, Commit(inode, base_version, session, mtime_ns, name, fields.blob()))


def decode_head(head: bytes) -> Head:
    fields = Fields(head)
    require_format(fields.number(1), 1, "a manifest")
    has_sha256, size = struct.unpack("<BQ16x", fields.raw(25))
    sha256 = fields.raw(32) if has_sha256 else None
    fields.raw(32 + 12)  # root hash, numbers of cuts
    segments = [(fields.raw(16), fields.number(8), fields.number(4)) for _ in range(fields.number(4))]
    return Head(size, sha256, segments, bool(has_sha256 & 2))


class Contents:
    """Reads the content of files."""

    def __init__(self, chunks: Chunks) -> None:
        self.chunks = chunks
        self.key: bytes | None = None

    def decrypted(self, id_: bytes, stored: bytes, is_encrypted: bool) -> bytes:
        if not is_encrypted:
            return stored
        if self.key is None:
            raise Unreadable("its key is in the metadata snapshot, which is not on these disks")
        return decrypt(self.key, id_, stored)

    def sha256_of(self, head: Head) -> bytes | None:
        if self.key and head.sha256 and head.is_sha256_keyed:
            return decrypt_hash(self.key, head.sha256)
        return head.sha256

    def segment_in(self, id_: bytes, envelope: Envelope) -> Segment:
        return decode_segment(self.decrypted(id_, envelope.content, envelope.is_encrypted))

    def pieces(self, head: Head) -> Iterator[Piece]:
        """Yield all chunks of a file. Those of a lost segment are one piece without an id."""
        ends = [offset for _, offset, _ in head.segments[1:]] + [head.size]
        for (id_, offset, count), end in zip(head.segments, ends):
            try:
                pieces = self.segment_in(id_, self.chunks.read(id_, open_envelope)).pieces
                require(len(pieces) == count > 0, "it is not the expected list of chunks")
                require((pieces[0].offset, pieces[-1].offset + pieces[-1].length) == (offset, end), "likewise")
            except Unreadable:
                pieces = [Piece(offset, b"", end - offset, 0, False, 0)]
            yield from pieces

    def read_piece(self, piece: Piece) -> tuple[Piece, bytes | Unreadable]:
        """A hole has no bytes."""
        def verify(stored: bytes) -> bytes:
            data = self.decrypted(piece.id, stored, piece.is_encrypted)
            mask = derive(self.key, b"vs check", piece.id)[:4] if self.key and piece.is_crc_keyed else b""
            crc = piece.crc ^ int.from_bytes(mask, "little")
            require(len(data) == piece.length and crc32c(data) == crc, "its checksum is wrong")
            return data

        try:
            require(piece.id, "its list of chunks is not on these disks")
            return piece, self.chunks.read(piece.id, verify) if any(piece.id) else b""
        except Unreadable as error:
            return piece, error

    def read(self, head: Head) -> Iterator[tuple[Piece, bytes | Unreadable]]:
        return read_ahead(self.read_piece, self.pieces(head), 4)


# ---- "Dump", "Metadata snapshot and log" ----

class LogRecord(NamedTuple):
    id: bytes
    session: int
    continues: int
    after: int
    upto: int
    entries: dict[int, bytes]
    effects: dict[int, bytes] | None
    run: int | None = None  # of the slot `after`

    def runs(self) -> dict[int, int]:
        """Return the run of the slot `after` and of each later one, if the record names runs."""
        if self.run is None:
            return {}
        runs = {self.after: self.run}
        for slot, entry in self.entries.items():
            runs[slot] = Fields(entry, 30).number(8) if entry[1:2] == bytes([RUN_ENTRY]) else runs[slot - 1]
        return runs


class Snapshot(NamedTuple):
    session: int
    slot: int
    time_ns: int
    pairs: dict[bytes, bytes]
    parity: int


def dump_blocks(parts: Iterable[bytes]) -> Iterator[tuple[int, bytes]]:
    """Yield the type and body of each block before the end block, which proves them."""
    digest, rest = hashlib.sha256(), b""
    for part in parts:
        fields = Fields(rest + part)
        while fields.left() >= 9 and fields.left() >= 9 + Fields(fields.data, fields.at + 1).number(4):
            start = fields.at
            kind, body, _ = fields.number(1), fields.blob(), fields.raw(4)
            if kind == 3:
                require(body[8:] == digest.digest(), "its hash is wrong")
                return
            digest.update(fields.data[start:fields.at])
            yield kind, body
        rest = fields.raw(fields.left())
    raise Unreadable("it has no end")


def read_snapshot(contents: Contents, commit: Commit) -> Snapshot:
    def parts() -> Iterator[bytes]:
        for piece, data in contents.read(decode_head(commit.head)):
            if isinstance(data, Unreadable):
                raise data
            parities.append(piece.m)
            yield data

    parities: list[int] = []
    pairs: dict[bytes, bytes] = {}
    slot = time_ns = 0
    for kind, body in dump_blocks(parts()):
        fields = Fields(body, 1)
        if kind == 1:
            version, slot, time_ns = struct.unpack("<4xH17xQQ", body[:39])
            require_format(version, 1, "the metadata snapshot")
        while kind == 2 and body[0] == 1 and fields.left():
            key_length, value_length = fields.number(2), fields.number(4)
            key, value = fields.raw(key_length), fields.raw(value_length)
            if key[:1] in b"ACDIKNQSb":
                pairs[key] = value
    return Snapshot(commit.session, slot, time_ns, pairs, min(parities))


def by_slot(data: bytes) -> dict[int, bytes]:
    fields, found = Fields(data), {}
    while fields.left():
        slot = fields.number(8)
        found[slot] = fields.blob()
    return found


def table(pairs: dict[bytes, bytes], letter: bytes) -> Iterator[tuple[int, bytes, bytes]]:
    """Yield the first number of each key of a table, the rest of the key, and the value."""
    return ((int.from_bytes(key[1:9], "big"), key[9:], value) for key, value in pairs.items() if key[:1] == letter)


class Metadata:
    """Finds the newest snapshot, and follows the log as far as it can be proved."""

    def __init__(self, contents: Contents, key_file: str | None, report: Report) -> None:
        self.contents, self.key_file, self.report = contents, key_file, report
        self.envelopes: dict[bytes, Envelope] = {}  # of the segments that may be newer than the snapshot
        self.chunk_ids: list[bytes] = []  # likewise
        self.snapshot: Snapshot | None = None
        self.pairs: dict[bytes, bytes] = {}
        self.open_sessions: set[int] = set()
        self.next_session = self.oldest_sequence = self.time_ns = 0
        self.logged_contents: set[bytes] = set()
        self.aborted_sessions: set[int] = set()
        self.search()
        self.segments = list(self.newer_segments())
        if self.snapshot is None and any(envelope.is_encrypted for envelope in self.envelopes.values()):
            raise Fatal("the library is encrypted, and its keys are not on these disks; give all disks")
        if self.snapshot is None:
            report.problem("these disks have no complete list of names, so folders and small files are missing; "
                           "give all disks")
        else:
            self.follow_log(self.snapshot)
            self.check_nodes(self.snapshot)

    def search(self) -> None:
        """Go through the ids from the newest one, until all further ones are older than the snapshot."""
        def fetch(ids: list[bytes]) -> tuple[list[bytes], Envelope | None]:
            with contextlib.suppress(Unreadable):
                if ids[-1][14] == SEGMENT:
                    return ids, self.contents.chunks.read(ids[-1], open_envelope)
            return ids, None

        def runs() -> Iterator[list[bytes]]:
            """Each run ends with its only segment, or is long."""
            run = []
            for id_ in self.contents.chunks.newest_ids():
                run.append(id_)
                if id_[14] == SEGMENT or len(run) == 4096:
                    yield run
                    run = []
            if run:
                yield run

        for ids, envelope in read_ahead(fetch, runs(), 16):
            self.report.progress(f"looking for the names: {len(self.envelopes)} lists of chunks read")
            self.chunk_ids += [id_ for id_ in ids if id_[14] == CHUNK]
            if sequence_of(ids[-1]) < self.oldest_sequence:
                return
            if envelope is not None:
                self.envelopes[ids[-1]] = envelope
            if envelope is not None and self.snapshot is None and (envelope.slots or not envelope.is_encrypted):
                self.try_snapshot(ids[-1], envelope)

    def try_snapshot(self, id_: bytes, envelope: Envelope) -> None:
        if envelope.slots and self.contents.key is None:
            self.contents.key = unlock(envelope.slots, read_secret(self.key_file))
        try:
            commit = self.contents.segment_in(id_, envelope).commit
            if commit is None or commit.inode != SNAPSHOT_INODE:
                return
            self.snapshot = read_snapshot(self.contents, commit)
        except Unreadable as error:
            self.report.problem(f"a list of names cannot be read, because {error}; give all disks")
            return
        self.pairs, self.time_ns = self.snapshot.pairs, self.snapshot.time_ns
        require_format(self.pairs[b"A"][0], 6, "the metadata")
        self.next_session, next_sequence = struct.unpack_from("<QQ", self.pairs[b"A"], 41)
        self.open_sessions = {session for session, _, _ in table(self.pairs, b"S")}
        reserved = (int.from_bytes(first, "big") for _, first, _ in table(self.pairs, b"Q"))
        self.oldest_sequence = min([next_sequence, *reserved])

    def newer_segments(self) -> Iterator[Segment]:
        for id_, envelope in self.envelopes.items():
            with contextlib.suppress(Unreadable):
                yield self.contents.segment_in(id_, envelope)

    def log_session_of(self, id_: bytes) -> int | None:
        """Return None unless the chunk is a record of the log."""
        key = self.contents.key
        mask = int.from_bytes(derive(key, b"vs inode", id_)[:8], "little") if key else 0
        for fragment in self.contents.chunks.fragments(id_, with_payload=False):
            if fragment.inode != 0:
                return fragment.session if fragment.inode ^ mask == LOG_INODE else None
        return None

    def read_record(self, id_: bytes) -> LogRecord | None:
        """A record that cannot be read has no slots, and an `upto` of -1."""
        def verify(stored: bytes) -> LogRecord:
            data = self.contents.decrypted(id_, stored, self.contents.key is not None)
            version, fields = unseal(data, b"VSTL", 3, "the metadata log")
            continues, after, upto = struct.unpack("<16xQQQ", fields.raw(40))
            run, has_effects = (fields.number(8), fields.number(1) == 1) if version == 3 else (None, version == 2)
            entries = by_slot(fields.blob())
            effects = by_slot(fields.blob()) if has_effects else None if any(entries.values()) else {}
            return LogRecord(id_, session or 0, continues, after, upto, entries, effects, run)

        self.report.progress("reading the latest changes")
        if (session := self.log_session_of(id_)) is None:
            return None
        try:
            return self.contents.chunks.read(id_, verify)
        except Unreadable:
            return LogRecord(id_, session, 0, 0, -1, {}, None)

    def log_records(self, snapshot: Snapshot) -> list[LogRecord]:
        """Return the records of the sessions that are open in the snapshot, or continue one of those."""
        listed = {piece.id for segment in self.segments for piece in segment.pieces}
        ids = [id_ for id_ in self.chunk_ids if sequence_of(id_) >= self.oldest_sequence and id_ not in listed]
        records = [record for record in read_ahead(self.read_record, ids, 16) if record is not None]
        # The first snapshot after a restore still has the log session of the backup. Its records use the same slots.
        first_of_history = snapshot.session - snapshot.session % HISTORY_SESSIONS
        sessions = {session for session in self.open_sessions if session >= first_of_history}
        for record in sorted(records, key=lambda record: record.session):
            if record.continues in sessions:
                sessions.add(record.session)
        return [record for record in records if record.session in sessions]

    def apply(self, entry: bytes, effect: bytes) -> None:
        session_abort = 15
        if len(entry) >= 38 and entry[1] == session_abort:
            self.aborted_sessions.add(Fields(entry, 30).number(8))
        if effect:
            self.time_ns = Fields(entry, 2).time_ns()
        changes = Fields(effect)
        while changes.left():
            key, value = changes.blob(), changes.blob()
            if key[:1] == b"C" and key in self.pairs:
                self.logged_contents.add(hashlib.sha256(self.pairs[key][:-8]).digest())
            if value:
                self.pairs[key] = value
            else:
                self.pairs.pop(key, None)

    def one_history(self, start: dict[int, int], records: list[LogRecord]) -> list[LogRecord]:
        """After a rollback, two runs have used the same slots. Cut each record where it contradicts a newer one."""
        runs, kept, has_other_history = dict(start), [], False
        for record in sorted(records, key=lambda record: sequence_of(record.id), reverse=True):
            parting = next((slot for slot, run in record.runs().items() if runs.setdefault(slot, run) != run), None)
            has_other_history |= parting is not None
            if parting is None or parting > record.after:
                kept.append(record if parting is None else record._replace(upto=parting - 1))
        if has_other_history:
            self.report.problem("these disks have two histories of the library, and only one is read; "
                                "`vstackfs recover` merges them")
        return kept

    def follow_log(self, snapshot: Snapshot) -> None:
        state, slot = self.pairs[b"A"], snapshot.slot
        run = Fields(state, len(state) - 16).number(8) if state[0] >= 4 else None
        records = self.one_history({} if run is None else {slot: run}, self.log_records(snapshot))
        for record in sorted(records, key=lambda record: record.after):
            runs = record.runs()
            continues_run = run is None or runs.get(slot, run) == run
            while continues_run and record.effects is not None and record.after <= slot < record.upto:
                slot += 1
                run = runs.get(slot)
                self.apply(record.entries.get(slot, b""), record.effects.get(slot, b""))
        newest = max(records, key=lambda record: sequence_of(record.id), default=None)
        if any(record.after <= slot < record.upto for record in records):
            reason = "were logged by an older version, or just after a crash, in a form that only V-Stack can apply"
        elif any(record.upto > slot for record in records) or (newest is not None and newest.upto < 0):
            reason = "are incomplete on these disks"
        else:
            return
        self.report.problem(f"the names are those of {date_of(self.time_ns)}; later changes {reason}, so newer "
                            "small files, folders, renames and deletions may be missing")

    def check_nodes(self, snapshot: Snapshot) -> None:
        """A log record of which no fragment is left would leave no trace."""
        given, missing = {node.uuid for node in self.contents.chunks.nodes}, []
        for _, _, value in table(self.pairs, b"N"):
            fields = Fields(value, 5)
            uuid, name, _, place = fields.raw(16), fields.blob(), fields.blob(), fields.blob()
            if uuid in given or (value[0] >= 2 and fields.number(1) == 2):  # It was removed.
                continue
            if place.startswith(b"s3"):
                self.report.note(f"node {printable(name)} is a bucket, which only V-Stack can read")
            else:
                missing.append(printable(name))
        # Those that were given may have been down while the others took writes. That is assumed unless they are a
        # majority, and no more are missing than the library was made to survive.
        may_have_gone_on = len(missing) >= max(NODES_OF_A_WRITE, len(given))
        if len(missing) > snapshot.parity or may_have_gone_on:
            self.report.problem(f"the disks {', '.join(missing)} are missing, and may have later changes")
        if b"K" in self.pairs:
            self.report.note("the metadata was restored or salvaged; `vstackfs recover` may find more files")

    def unlogged_commits(self) -> list[Commit]:
        """Return the newest commit of each file that is on the disks, but not in the snapshot or the log."""
        known = self.logged_contents | {hashlib.sha256(value[:-8]).digest() for _, _, value in table(self.pairs, b"C")}
        newest: dict[int, Commit] = {}
        commits = [segment.commit for segment in self.segments if segment.commit is not None]
        for commit in sorted(commits, key=lambda commit: (commit.session, commit.base_version)):
            newest[commit.inode] = commit
        newest.pop(SNAPSHOT_INODE, None)
        return [commit for commit in newest.values()
                if (commit.session >= self.next_session or commit.session in self.open_sessions)
                and commit.session not in self.aborted_sessions and hashlib.sha256(commit.head).digest() not in known]


# ---- "Metadata: namespace/" ----

class Inode(NamedTuple):
    number: int
    mode: int
    owner: tuple[int, int] | None
    size: int
    mtime_ns: int
    has_chunks: bool
    content: bytes


class Item(NamedTuple):
    """A name to extract. `children` is empty unless it is a directory."""
    path: bytes
    inode: Inode
    children: list[Item]
    stored_path: bytes = b""  # in the destination; see Writer.adapt()


class HeldVideo(NamedTuple):
    """A video that the trash holds, because what has replaced it was judged damaged."""
    inode: int
    directory: int
    name: bytes
    overwritten_inode: int | None


def held_videos(pairs: dict[bytes, bytes]) -> Iterator[HeldVideo]:
    """Yield them from the oldest to the newest."""
    removed, rewritten = 2, 4
    for _, _, value in sorted(table(pairs, b"b")):
        with contextlib.suppress(Unreadable):
            fields = Fields(value, 21)
            kind, hold, inode = struct.unpack("<BxBQ60x", fields.raw(71))
            directory, name, _, _ = fields.number(8), fields.blob(), fields.blob(), fields.time_ns()
            if hold and kind == removed:
                yield HeldVideo(inode, directory, name, None)
            elif hold and kind == rewritten:
                yield HeldVideo(fields.number(8), directory, name, inode)


def is_safe_name(name: bytes) -> bool:
    return name not in (b"", b".", b"..") and b"/" not in name and b"\0" not in name


class Tree:
    def __init__(self, metadata: Metadata, only: Sequence[bytes], report: Report) -> None:
        self.pairs, self.only, self.report = metadata.pairs, only, report
        self.found: set[bytes] = set()
        self.visited = {ROOT_INODE}
        self.names: dict[int, dict[bytes, int]] = collections.defaultdict(dict)
        for directory, name, value in table(self.pairs, b"D"):
            require_format(value[0], 1, "a name")
            self.names[directory][name] = Fields(value, 1).number(8)
        self.damaged: dict[tuple[int, bytes], bytes] = {}  # the other name of the file that had this one
        if videos := list(held_videos(self.pairs)):
            self.put_back(videos)
        self.items = self.children(ROOT_INODE, b"") + self.unnamed(metadata.unlogged_commits())
        for path in only:
            if path not in self.found:
                report.problem(f"{printable(path)}: the library has no such file or folder; see --list")

    def put_back(self, videos: Iterable[HeldVideo]) -> None:
        """Give each video the name that it had, and the damaged file a numbered one."""
        places: dict[int, list[tuple[int, bytes]]] = collections.defaultdict(list)
        for directory, names in self.names.items():
            for name, number in names.items():
                places[number].append((directory, name))
        for video in videos:
            if b"C" + video.inode.to_bytes(8, "big") not in self.pairs or places[video.inode]:
                continue
            own = (video.directory, video.name)
            now = [] if video.overwritten_inode is None else places[video.overwritten_inode]
            is_known = bool(video.name) and (video.directory == ROOT_INODE or bool(places[video.directory]))
            for directory, name in [own] if is_known and own not in now else now:
                names = self.names[directory]
                free = next(other for n in itertools.count(1) if (other := numbered_name(name, n)) not in names)
                if free == name or (directory, name) in self.damaged:
                    names[free] = video.inode
                else:
                    names[free], names[name] = names[name], video.inode
                    self.damaged[directory, name] = free

    def inode(self, number: int) -> Inode:
        key = number.to_bytes(8, "big")
        fields = Fields(self.pairs.get(b"I" + key, b""))
        require_format(fields.number(1), 2, "an inode")
        mode, uid, gid, size = struct.unpack("<12xIII8xQ28x", fields.raw(68))
        mtime_ns = fields.time_ns()
        flags, kind = struct.unpack("<48xIB", fields.raw(53))
        if flags & 16:  # The group's bits are the mask of an ACL, which is not extracted.
            mode &= ~stat.S_IRWXG
        require(kind & 127 == 0 or b"C" + key in self.pairs, "its content is missing")
        content = self.pairs[b"C" + key][:-8] if kind & 127 else b""
        return Inode(number, mode, (uid, gid), size, mtime_ns, kind & 127 == 2, content)

    def is_wanted(self, path: bytes) -> bool:
        """Say whether the path is one of --only, is below one, or leads to one."""
        if path in self.only:
            self.found.add(path)
        return not self.only or any((path + b"/").startswith(other + b"/") or other.startswith(path + b"/")
                                    for other in self.only)

    def children(self, directory: int, prefix: bytes) -> list[Item]:
        items = []
        for name, number in sorted(self.names[directory].items()):
            if not self.is_wanted(path := prefix + name):
                continue
            if (other := self.damaged.get((directory, name))) is not None:
                self.report.note(f"{printable(path)}: this is the version from before it was damaged; "
                                 f"the later one is {printable(other)}")
            try:
                require(is_safe_name(name), "its name is not valid")
                inode = self.inode(number)
                if stat.S_ISDIR(inode.mode):
                    require(number not in self.visited, "the folder has another name, too")
                    self.visited.add(number)
                items.append(Item(path, inode, self.children(number, path + b"/") if stat.S_ISDIR(inode.mode) else []))
            except Unreadable as error:
                self.report.problem(f"{printable(path)}: {error}")
        return items

    def unnamed(self, commits: Sequence[Commit]) -> list[Item]:
        folder, items = UNNAMED_FOLDER, []
        while folder in self.names[ROOT_INODE]:
            folder += b"-2"
        for commit in commits:
            name = b"%d-%s" % (commit.inode, commit.name[-200:] if is_safe_name(commit.name) else b"file")
            size = decode_head(commit.head).size
            inode = Inode(-commit.inode, stat.S_IFREG | 0o600, None, size, commit.mtime_ns, True, commit.head)
            if self.is_wanted(folder) and self.is_wanted(folder + b"/" + name):
                items.append(Item(folder + b"/" + name, inode, []))
        if commits:
            self.report.problem(f"{len(commits)} files or versions are newer than the names; they are in "
                                f"{printable(folder)}/, with the name that they had when they were written")
        return [Item(folder, Inode(0, stat.S_IFDIR | 0o700, None, 0, time.time_ns(), False, b""), items)] * bool(items)


def walk(items: Iterable[Item]) -> Iterator[Item]:
    for item in items:
        yield item
        yield from walk(item.children)


# ---- what the destination can keep; the rules are those of `vstackfs export` ----

MODES, HARD_LINKS, SYMLINKS = "owners, modes", "hard links", "symbolic links"
LARGE_FILES, NAMES = "files of 4 GiB or more", "names that Windows forbids"


def is_refused(call: Callable[[], object], *codes: int) -> bool:
    """Other errors, such as a full disk, say nothing about the file system."""
    try:
        call()
    except OSError as error:
        return error.errno in (codes or (errno.EPERM, errno.ENOSYS, errno.EOPNOTSUPP))
    return False


def drops_mode(fd: int, mode: int) -> bool:
    return is_refused(lambda: os.fchmod(fd, mode)) or stat.S_IMODE(os.fstat(fd).st_mode) != mode


def probe(top: int, name: bytes) -> list[str]:
    """Return what the file system cannot keep, as tried on empty files whose names begin with `name`."""
    def clean_up() -> None:
        for suffix in (b"", b"-hard", b"-symbolic", b"?"):
            with contextlib.suppress(OSError):
                os.unlink(name + suffix, dir_fd=top)

    clean_up()
    try:
        fd = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600, dir_fd=top)
    except OSError:  # Each file that cannot be written is reported.
        return []
    try:
        lacks = {MODES: drops_mode(fd, 0o644) or drops_mode(fd, 0o600),
                 HARD_LINKS: is_refused(lambda: os.link(name, name + b"-hard", src_dir_fd=top, dst_dir_fd=top)),
                 SYMLINKS: is_refused(lambda: os.symlink(name, name + b"-symbolic", dir_fd=top)),
                 LARGE_FILES: is_refused(lambda: os.lseek(fd, LARGE_FILE, os.SEEK_SET), errno.EINVAL)}
        # By default ntfs-3g accepts names that Windows then cannot open.
        lacks[NAMES] = lacks[MODES] or is_refused(lambda: os.mknod(name + b"?", dir_fd=top), errno.EINVAL, errno.ENOENT)
    finally:
        os.close(fd)
        clean_up()
    return [what for what, is_lacking in lacks.items() if is_lacking]


def with_suffix(stem: bytes, suffix: bytes) -> bytes:
    """Shorten the stem to fit, and keep its UTF-8 sequences whole."""
    end = NAME_MAX - len(suffix)
    while 0 < end < len(stem) and stem[end] & 0xC0 == 0x80:
        end -= 1
    return stem[:end] + suffix


def numbered_name(name: bytes, number: int) -> bytes:
    dot = name.rfind(b".")
    if dot <= 0 or len(name) - dot > 16:
        dot = len(name)
    return name if number == 1 else with_suffix(name[:dot], b" (%d)" % number + name[dot:])


def windows_name(name: bytes) -> bytes:
    prefix = "_" if re.match(rb"(?i)(CON|PRN|AUX|NUL|COM\d|LPT\d)(\.|\Z)", name) else ""
    text = re.sub(r'[\x00-\x1f"*:<>?\\|]|[. ]\Z', "_", name.decode("utf-8", "surrogateescape"))
    not_utf8 = re.compile(r"[\udc80-\udcff]")
    escaped = (prefix + not_utf8.sub(lambda found: f"%{ord(found[0]) & 255:02X}", text)).encode()
    return escaped if len(escaped) <= NAME_MAX else (prefix + not_utf8.sub("_", text[len(prefix):])).encode()


def upper_case(character: str) -> str:
    """File systems map one character to one, which upper() does not always do."""
    if character == "\N{LATIN SMALL LETTER SHARP S}":
        return "\N{LATIN CAPITAL LETTER SHARP S}"
    return next(c for c in (character.upper(), character.title(), character) if len(c) == 1)


def windows_names(names: Iterable[bytes]) -> dict[bytes, bytes]:
    """Map the names of a directory to allowed ones that differ in more than case. Unchanged names choose first."""
    allowed = {name: windows_name(name) for name in sorted(names)}
    taken: set[str] = set()

    def claim(name: bytes) -> bool:
        key = "".join(map(upper_case, name.decode()))
        is_free = key not in taken
        taken.add(key)
        return is_free

    chosen = {name: name for name in allowed if allowed[name] == name and claim(name)}
    for name in allowed:
        if name not in chosen:
            chosen[name] = next(filter(claim, (numbered_name(allowed[name], n) for n in itertools.count(1))))
    return chosen


# ---- writing files ----

def set_attributes(fd: int, inode: Inode) -> None:
    """Not every file system has owners and modes, and only root may give files away."""
    mode = stat.S_IMODE(inode.mode) & ~(stat.S_ISUID | stat.S_ISGID)
    with contextlib.suppress(OSError):
        if inode.owner is not None:
            os.fchown(fd, *inode.owner)
            mode = stat.S_IMODE(inode.mode)
    with contextlib.suppress(OSError):
        os.fchmod(fd, mode)
    with contextlib.suppress(OSError, OverflowError):
        os.utime(fd, ns=(inode.mtime_ns, inode.mtime_ns))


def is_extracted(directory: int, name: bytes, inode: Inode) -> bool:
    """A file gets its name only when it is complete. Anything else of that name belongs to somebody else."""
    try:
        found = os.stat(name, dir_fd=directory, follow_symlinks=False)
    except FileNotFoundError:
        return False
    if stat.S_ISLNK(inode.mode):
        is_same = stat.S_ISLNK(found.st_mode) and os.readlink(name, dir_fd=directory) == inode.content
    else:  # FAT keeps times to two seconds.
        has_time = abs(found.st_mtime_ns - inode.mtime_ns) <= 2 * 10**9
        is_same = stat.S_ISREG(found.st_mode) and found.st_size == inode.size and has_time
    require(is_same, "the destination has another file of this name, which was left alone")
    return True


class Writer:
    """Each call names a directory by its descriptor and follows no symbolic link, so nothing leaves the destination."""

    def __init__(self, contents: Contents, top: int, tree: Tree, report: Report) -> None:
        self.contents, self.top, self.report = contents, top, report
        self.temporary = b".vstack-extract-" + contents.chunks.nodes[0].cluster.hex().encode()
        self.names, self.limits = tree.names, probe(top, self.temporary)
        self.first_paths: dict[int, bytes] = {}  # in the destination
        self.total = sum(item.inode.size for item in walk(tree.items) if stat.S_ISREG(item.inode.mode))
        self.done = self.written = self.skipped = 0

    def adapt(self, number: int, prefix: bytes, items: Sequence[Item]) -> Iterator[Item]:
        """Fit the items of the directory with this inode number to the destination, where its path is `prefix`."""
        names = [os.path.basename(item.path) for item in items]
        # All names of the directory count, so that --only does not change the choice.
        chosen = windows_names({*names, *self.names[number]}) if NAMES in self.limits else {}
        for name, item in zip(names, items):
            if stat.S_ISLNK(item.inode.mode) and SYMLINKS in self.limits:
                self.report.note(f"{printable(item.path)} is a symbolic link to {printable(item.inode.content)}, "
                                 "and is left out")
                continue
            if (stored := chosen.get(name, name)) != name:
                self.report.note(f"{printable(item.path)}: stored as: {printable(stored)}")
            inode = item.inode
            if MODES in self.limits and HARD_LINKS in self.limits:  # A repeated run must find the time that was set.
                inode = inode._replace(mtime_ns=max(inode.mtime_ns, FAT_FIRST_NS))
            yield item._replace(inode=inode, stored_path=prefix + stored)

    def write_all(self, directory: int, items: Iterable[Item]) -> None:
        for item in items:
            name, mode = os.path.basename(item.stored_path), item.inode.mode
            try:
                if stat.S_ISDIR(mode):
                    self.write_directory(directory, name, item)
                elif not stat.S_ISREG(mode) and not stat.S_ISLNK(mode):
                    self.report.note(f"{printable(item.path)} is a device, pipe or socket, and is left out")
                elif is_extracted(directory, name, item.inode):
                    self.skipped += 1
                    self.first_paths.setdefault(item.inode.number, item.stored_path)
                elif stat.S_ISLNK(mode):
                    os.symlink(item.inode.content, name, dir_fd=directory)
                elif not self.link(directory, name, item):
                    self.write_file(directory, name, item)
            except (OSError, Unreadable) as error:
                self.report.problem(f"{printable(item.path)}: {getattr(error, 'strerror', error)}")
            self.done += item.inode.size if stat.S_ISREG(mode) else 0

    def write_directory(self, parent: int, name: bytes, item: Item) -> None:
        """A directory that exists already keeps its attributes."""
        try:
            os.mkdir(name, 0o700, dir_fd=parent)
            is_new = True
        except FileExistsError:
            is_new = False
        directory = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=parent)
        try:
            if is_new:  # The run may be interrupted.
                set_attributes(directory, item.inode._replace(mode=item.inode.mode | stat.S_IRWXU))
            self.write_all(directory, self.adapt(item.inode.number, item.stored_path + b"/", item.children))
            if is_new:
                set_attributes(directory, item.inode)
            os.fsync(directory)
        finally:
            os.close(directory)

    def link(self, directory: int, name: bytes, item: Item) -> bool:
        with contextlib.suppress(KeyError, OSError):
            first = self.first_paths[item.inode.number]
            os.link(first, name, src_dir_fd=self.top, dst_dir_fd=directory, follow_symlinks=False)
            self.written += 1
            return True
        return False

    def write_chunks(self, fd: int, item: Item) -> tuple[int, Unreadable | None]:
        """Return the number of bytes that are missing, and why."""
        head, digest, missing, reason = decode_head(item.inode.content), hashlib.sha256(), 0, None
        has_data = False
        require(head.size == item.inode.size, "its manifest has another size")
        with open(fd, "wb", closefd=False) as file:
            for piece, data in self.contents.read(head):
                self.report.progress(f"{(self.done + piece.offset) / 1e9:.1f} of {self.total / 1e9:.1f} GB: "
                                     f"{printable(item.path)}")
                if isinstance(data, Unreadable):
                    missing, reason = missing + piece.length, data
                    continue
                file.seek(piece.offset)
                file.write(data)
                has_data |= bool(data)
                if head.sha256 is not None:
                    digest.update(data)
                    for at in range(len(data), piece.length, 1 << 20):  # a hole
                        digest.update(bytes(min(1 << 20, piece.length - at)))
        require(has_data or not missing, f"it cannot be read, because {reason}")
        require(missing or self.contents.sha256_of(head) in (None, digest.digest()), "its SHA-256 is wrong")
        return missing, reason

    def write_file(self, directory: int, name: bytes, item: Item) -> None:
        require(item.inode.size < LARGE_FILE or LARGE_FILES not in self.limits,
                "the destination holds no file of 4 GiB or more; use a disk with exFAT or ext4")
        missing, reason = 0, None
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.temporary, dir_fd=directory)
        fd = os.open(self.temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600, dir_fd=directory)
        try:
            if item.inode.has_chunks:
                missing, reason = self.write_chunks(fd, item)
            else:
                with open(fd, "wb", closefd=False) as file:
                    file.write(item.inode.content)
            os.ftruncate(fd, item.inode.size)
            set_attributes(fd, item.inode)
            os.fsync(fd)
            name = with_suffix(name, INCOMPLETE_SUFFIX) if missing else name
            os.rename(self.temporary, name, src_dir_fd=directory, dst_dir_fd=directory)
        finally:
            os.close(fd)
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self.temporary, dir_fd=directory)
        require(not missing, f"{missing} of its {item.inode.size} bytes cannot be read, because {reason}; "
                             f"the rest is in {printable(name)}")
        self.written += 1
        self.first_paths[item.inode.number] = item.stored_path


# ---- the command ----

def extract(destination: str, contents: Contents, tree: Tree, report: Report) -> None:
    for node in contents.chunks.nodes:
        if os.path.commonpath((os.path.realpath(destination), node.path)) == node.path:
            raise Fatal(f"{printable(destination)} is in the node {printable(node.path)}; choose another disk")
    with contextlib.suppress(FileExistsError):
        os.mkdir(destination)
    top = os.open(destination, os.O_RDONLY | os.O_DIRECTORY)
    writer = Writer(contents, top, tree, report)
    if writer.limits:
        exposure = "; whoever can read the disk can read every copy" if MODES in writer.limits else ""
        report.note(f"warning: {printable(destination)} cannot keep {', '.join(writer.limits)}{exposure}")
    writer.write_all(top, writer.adapt(ROOT_INODE, b"", tree.items))
    os.fsync(top)
    report.note(f"{writer.written} files written, {writer.skipped} already there, {report.problems} problems")


def parse_arguments() -> argparse.Namespace:
    summary, _, details = (__doc__ or "").partition("\n\n")
    parser = argparse.ArgumentParser("vstack-extract", description=summary, epilog=details, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    action = parser.add_mutually_exclusive_group(required=True)
    action.add_argument("--list", action="store_true", help="print the size and path of each file; verifies no data")
    action.add_argument("--to", metavar="DIR", help="write the files into this directory")
    parser.add_argument("--only", metavar="PATH", action="append", default=[], help="only this file or folder")
    parser.add_argument("--key-file", metavar="FILE", help="the key of an encrypted library; default: ask")
    parser.add_argument("--without-isal", action="store_true", help="use only Python, even if isa-l is installed")
    parser.add_argument("disks", metavar="DISK", nargs="+", help="the directory of a disk or node")
    return parser.parse_args()


def main() -> int:
    arguments, report = parse_arguments(), Report()
    sys.setrecursionlimit(10000)  # for deep folders
    if not arguments.without_isal:
        load_isal()
    try:
        contents = Contents(Chunks(open_nodes(arguments.disks, report)))
        only = [os.fsencode(os.path.normpath(path)).strip(b"/") for path in arguments.only]
        tree = Tree(Metadata(contents, arguments.key_file, report), only, report)
        if arguments.to is not None:
            extract(arguments.to, contents, tree, report)
        for item in walk(tree.items if arguments.list else []):
            if not stat.S_ISDIR(item.inode.mode):
                print(f"{item.inode.size:>15}  {printable(item.path)}")
        sys.stdout.flush()
    except BrokenPipeError:
        os._exit(1)
    except (Fatal, Unreadable, OSError) as error:
        report.problem(printable(str(error)))
    except KeyboardInterrupt:
        report.problem("interrupted; the same command continues")
    return 1 if report.problems else 0


if __name__ == "__main__":
    sys.exit(main())
