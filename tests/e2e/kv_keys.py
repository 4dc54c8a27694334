#!/usr/bin/env python3
"""Counts the keys of a replica's databases, which may be in use.

    kv_keys.py META_DIR

Prints {"acceptor": {TABLE: COUNT}, "namespace": {TABLE: COUNT}}; a table is the first byte of a key
(docs/FORMAT.md). The registers of open sessions count as table "open", not as "r".
Fails if the replica replaces a file meanwhile, so call it with `await`."""

import collections
import ctypes
import ctypes.util
import json
import sys

POINTER = ctypes.c_void_p
ROCKS = ctypes.CDLL(ctypes.util.find_library("rocksdb"))


def call(name, result, *arguments):
    function = getattr(ROCKS, "rocksdb_" + name)
    function.restype = result
    value = function(*arguments)
    return POINTER(value) if result is POINTER else value


def read_pairs(path):
    error, length = ctypes.c_char_p(), ctypes.c_size_t()
    db = call("open_for_read_only", POINTER, call("options_create", POINTER), path.encode(), 0, ctypes.byref(error))
    if error.value:
        sys.exit("%s: %s" % (path, error.value.decode()))
    keys = call("create_iterator", POINTER, db, call("readoptions_create", POINTER))
    pairs = []
    call("iter_seek_to_first", None, keys)
    while call("iter_valid", ctypes.c_ubyte, keys):
        pairs.append([ctypes.string_at(call(part, POINTER, keys, ctypes.byref(length)), length.value)
                      for part in ("iter_key", "iter_value")])
        call("iter_next", None, keys)
    call("iter_destroy", None, keys)
    call("close", None, db)
    return pairs


def count_keys(meta_dir):
    acceptor, namespace = (read_pairs(meta_dir + "/" + name) for name in ("acceptor", "namespace"))
    reserved = [(int.from_bytes(key[9:], "big"), int.from_bytes(value[1:], "little"))
                for key, value in namespace if key[:1] == b"Q"]

    def table(key):
        sequence = int.from_bytes(key[7:15], "big")
        is_open = key[:1] == b"r" and any(0 <= sequence - first < count for first, count in reserved)
        return "open" if is_open else chr(key[0])

    return {"acceptor": collections.Counter(table(key) for key, _ in acceptor),
            "namespace": collections.Counter(chr(key[0]) for key, _ in namespace)}


if __name__ == "__main__":
    print(json.dumps(count_keys(sys.argv[1])))
