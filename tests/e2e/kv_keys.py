#!/usr/bin/env python3
"""Counts the keys of a replica's databases, which may be in use.

    kv_keys.py META_DIR

Prints {"acceptor": {TABLE: COUNT}, "namespace": {TABLE: COUNT}}; a table is the first byte of a key
(docs/FORMAT.md). Fails if the replica replaces a file meanwhile, so call it with `await`."""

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


def count_keys(path):
    error, length = ctypes.c_char_p(), ctypes.c_size_t()
    db = call("open_for_read_only", POINTER, call("options_create", POINTER), path.encode(), 0, ctypes.byref(error))
    if error.value:
        sys.exit("%s: %s" % (path, error.value.decode()))
    keys = call("create_iterator", POINTER, db, call("readoptions_create", POINTER))
    tables = collections.Counter()
    call("iter_seek_to_first", None, keys)
    while call("iter_valid", ctypes.c_ubyte, keys):
        tables[ctypes.string_at(call("iter_key", POINTER, keys, ctypes.byref(length)), 1).decode("latin-1")] += 1
        call("iter_next", None, keys)
    call("iter_destroy", None, keys)
    call("close", None, db)
    return tables


if __name__ == "__main__":
    print(json.dumps({name: count_keys(sys.argv[1] + "/" + name) for name in ("acceptor", "namespace")}))
