#!/usr/bin/env python3
"""Runs a checker on files; what it has found clean before, in any checkout, is not read again.

    clean.py clang-tidy-22 OBJECTS SOURCE.c... -- FLAG...    OBJECTS: the folder that has SOURCE.d, what the compiler read for it
    clean.py clang-format SOURCE...
    clean.py shellcheck SCRIPT... -- FLAG...                 all scripts, since they source each other

Prints the findings; exit code 0 = none. Names of clean files, as checksums of all that decides about them, are kept in
$XDG_CACHE_HOME/vstack-tidy for 30 days after their last use."""

import concurrent.futures
import hashlib
import os
import re
import subprocess
import sys
import time

KEPT_S = 30 * 86400
CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "vstack-tidy")
AT_ONCE = 20  # files for one process, where a process costs little


def content(path, known={}):
    if path not in known:
        with open(path, "rb") as f:
            known[path] = f.read()
    return known[path]


def compiled(source, objects):
    """The source, and the project's headers that it includes."""
    with open(os.path.join(objects, source[:-2] + ".d")) as f:
        return {source, *f.read().replace("\\\n", " ").splitlines()[0].split(":", 1)[1].split()}


def sourced(script, scripts):
    """The script, and all that it or they name."""
    found, names = set(), {os.path.basename(script)}
    while names:
        more = {s for s in scripts if os.path.basename(s) in names} - found
        found |= more
        names = {name.decode() for s in more for name in re.findall(rb"[\w-]+\.sh", content(s))}
    return found | {script}


def key(path, reads, rules):
    everything = hashlib.sha256(rules + path.encode())
    for read in sorted(reads):
        everything.update(read.encode() + b"\0" + hashlib.sha256(content(read)).digest())
    return os.path.join(CACHE, everything.hexdigest())


def main():
    tool, paths, flags = sys.argv[1], sys.argv[2:], []
    if "--" in paths:
        end = paths.index("--")
        paths, flags = paths[:end], paths[end:]
    rules = subprocess.run([tool, "--version"], capture_output=True, check=True).stdout + " ".join(flags).encode()
    at_once, stderr = AT_ONCE, None
    if tool.startswith("clang-tidy"):
        objects, at_once, stderr = paths.pop(0), len(paths), subprocess.DEVNULL
        rules += b"".join(hashlib.sha256(content(r)).digest() for r in (".clang-tidy", "tests/.clang-tidy"))
        before, behind, reads = ["--quiet"], flags, lambda path: compiled(path, objects)
    elif tool == "clang-format":
        rules += content(".clang-format")
        before, behind, reads = ["--dry-run", "-Werror"], [], lambda path: {path}
    else:
        before, behind, reads = flags[1:], [], lambda path: sourced(path, paths)

    os.makedirs(CACHE, exist_ok=True)
    keys = {path: key(path, reads(path), rules) for path in paths}
    unknown = [path for path in paths if not os.path.exists(keys[path])]

    def check(part):
        code = subprocess.run([tool, *before, *part, *behind], stderr=stderr).returncode
        return [] if code else part

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        clean = sum(pool.map(check, (unknown[i : i + at_once] for i in range(0, len(unknown), at_once or 1))), [])
    for path in (set(paths) - set(unknown)) | set(clean):
        open(keys[path], "w").close()
    for entry in os.scandir(CACHE):
        if entry.stat().st_mtime < time.time() - KEPT_S:
            os.unlink(entry)
    return len(clean) != len(unknown)


if __name__ == "__main__":
    sys.exit(main())
