#!/usr/bin/env python3
"""Checks vstack-extract against the test vectors of docs/FORMAT.md, and against names that no mount would store.

    extract_format.py
    extract_format.py damage NODES FRAGMENT BLOCK     overwrite a block of one fragment of the longest chunk
    extract_format.py index NODE                      its index must equal a scan of all records
"""
import importlib.util
import itertools
import os
import random
import re
import struct
import sys
import types

ROOT = os.path.dirname(os.path.abspath(__file__)) + '/../..'
sys.dont_write_bytecode = True
sys.path += [ROOT + '/tests/system', '/usr/lib/python3/dist-packages']
spec = importlib.util.spec_from_file_location('extract', ROOT + '/node/directory/vstack-extract.py')
extract = sys.modules['extract'] = importlib.util.module_from_spec(spec)
spec.loader.exec_module(extract)
with open(ROOT + '/docs/FORMAT.md') as page:
    VECTORS = dict(re.findall(r'^\| ([^|]+) \| `([0-9a-f ]+)` \|$', page.read(), re.M))


def vector(name):
    return [bytes.fromhex(word) for word in VECTORS[name].split()]


def check_erasure_code():
    for k, m in ((3, 2), (10, 2), (12, 4)):
        data = bytes(range(1, 26))
        size = -(-len(data) // k)
        pieces = [data[j * size:(j + 1) * size].ljust(size, b'\0') for j in range(k)] + vector(f'`rs:{k}+{m}`')
        for numbers in itertools.combinations(range(k + m), k):
            assert extract.data_fragments(k, {n: pieces[n] for n in numbers}) == pieces[:k], numbers


def check_encryption():
    key, id_ = bytes(range(32)), bytes(range(16))
    assert extract.derive(key, b'vs chunk', id_) == vector('key of the chunk')[0]
    assert extract.derive(key, b'vs inode', id_)[:8] == vector('mask of the inode number')[0]
    assert extract.decrypt(key, id_, b''.join(vector('an encrypted block of `wedding`'))) == b'wedding'
    slots = '{"format":1,"slots":[{"log_n":15,"r":8,"p":1,"salt":"%s","wrapped":"%s"}]}' % (
        id_.hex(), b''.join(vector('`wrapped`')).hex())
    assert extract.unlock(slots.encode(), b'correct horse battery\r') == key


def check_unsafe_names():
    def inode(mode):
        return b'\1' + struct.pack('<12xI', mode) + bytes(200)
    pairs = {b'I' + (16).to_bytes(8, 'big'): inode(0o100644), b'I' + (1).to_bytes(8, 'big'): inode(0o40755)}
    for name, number in ((b'..', 16), (b'../x', 16), (b'/x', 16), (b'', 16), (b'a\0', 16), (b'loop', 1), (b'ok', 16)):
        pairs[b'D' + (1).to_bytes(8, 'big') + name] = b'\1' + struct.pack('<QQ', number, 0)
    report = extract.Report()
    tree = extract.Tree(types.SimpleNamespace(pairs=pairs, unlogged_commits=list), [], report)
    assert [item.path for item in tree.items] == [b'ok'] and report.problems == 6


def check_all():
    samples = [random.randbytes(n) for n in (0, 9, 8192, 8193, 65536, 300001, 4 << 20)]
    by_python = [extract.crc32c(data, 7) for data in samples]
    assert extract.crc32c(b'123456789') == 0xE3069283
    check_erasure_code()
    extract.load_isal()
    assert extract.isal is not None and [extract.crc32c(data, 7) for data in samples] == by_python
    check_erasure_code()
    check_encryption()
    check_unsafe_names()


def places(nodes):
    return [(entry, node) for id_ in extract.Chunks(nodes).newest_ids() for node in nodes for entry in node.find(id_)]


def damage(directory, number, block):
    entry, node = max((place for place in places(extract.open_nodes([directory], extract.Report()))
                       if place[0].number == int(number)), key=lambda place: (place[0].length, place[0].id))
    with open(f'{node.path}/sb-{entry.file:016x}.dat', 'r+b') as file:
        file.seek((entry.block + 1) * extract.BLOCK + int(block) * extract.CRC_BLOCK)
        file.write(b'damage')


def index(directory):
    import node_files
    found = {(entry.id.hex(), f'{entry.number:02x}.{entry.generation:08x}')
             for entry, _ in places([extract.Node(directory, extract.Report())])}
    assert found and found == node_files.fragments(directory).keys(), found ^ node_files.fragments(directory).keys()


if __name__ == '__main__':
    {'damage': damage, 'index': index}[sys.argv[1]](*sys.argv[2:]) if sys.argv[1:] else check_all()
