#!/usr/bin/env python3
"""Checks the rules of the house over one source tree; prints "path:line: rule: sentence" each.

    tests/lint/lint.py [ROOT]          exit code 0 = no finding, 1 = findings

Which sub-folder may include which comes from layers.mk. The groups in ARCHITECTURE.md must
cover it. A file is pure when its first comment, or that of its header, says "Pure".
Which file may include a library: doors.txt.
clang-format and shellcheck are run by run.sh; selftest.sh feeds this program one bad tree per rule.
"""

import os
import re
import sys

FOLDERS = ["fs", "ingest", "meta", "node", "sched", "common"]
FILES_MAX = 60  # in a sub-folder
ROOT_MAY_HOLD = set(FOLDERS) | {
    "Makefile", "layers.mk", "README.md", "ARCHITECTURE.md", "HACKING.md", "CHANGELOG.md", "LICENSE",
    ".clang-format", ".clang-tidy", ".gitignore", ".gitattributes", ".ci", ".git", ".github",
    "build", "tests", "mount-examples",
    "packaging", "docs", "bench",
}
LINES_MAX_H, LINES_MAX_C, LINES_MAX_MAIN, LINES_MAX_FUNCTION, COLUMNS_MAX = 200, 600, 250, 70, 100

# Headers of libraries: prefix -> the name doors.txt knows the library by.
LIBRARIES = {
    "rocksdb/": "rocksdb", "curl/": "curl", "microhttpd": "microhttpd", "cJSON": "cjson",
    "cjson/": "cjson", "isa-l": "isa-l", "openssl/": "openssl", "libavformat/": "libav",
    "libavcodec/": "libav", "libavutil/": "libav", "libswresample/": "libav",
    "seccomp": "seccomp", "linux/landlock": "seccomp",
    "fuse": "fuse", "gnutls/": "gnutls", "uthash": "uthash", "utf8proc": "utf8proc",
    "uchardet/": "uchardet", "libheif/": "libheif", "libmount/": "libmount", "expat": "expat",
}
# What a pure file may include from the system: no sockets, files, threads, clock.
PURE_SYSTEM = {
    "assert.h", "cpuid.h", "ctype.h", "endian.h", "errno.h", "fnmatch.h", "immintrin.h",
    "inttypes.h", "limits.h", "math.h",
    "stdarg.h", "stdatomic.h", "stdckdint.h", "stddef.h", "stdint.h", "stdio.h",
    "stdlib.h", "string.h", "strings.h", "sys/types.h", "sys/stat.h",
}
PURE_CALLS = re.compile(
    r"(?<![\w.>])(f?printf|puts|putchar|perror|fopen|fread|fwrite|popen|getenv|stat|lstat|fstat|mkdir|chmod|"
    r"vs_now_ns|vs_real_ns|vs_log|vs_error|vs_warn|vs_info|vs_debug|vs_exec_\w+)\s*\(")
# Words only; what they name may not be called. isa-l and OpenSSL are arithmetic here.
PURE_MAY_INCLUDE = {"common/base/assert.h", "common/base/cleanup.h", "common/base/clock.h",
                    "ingest/cut/cutter.h"}
PURE_LIBRARIES = {"isa-l", "openssl", "uthash", "utf8proc", "expat"}

BANNED = {
    r"strcpy|strcat|sprintf|vsprintf|gets|atoi|atol|atoll|alloca|strtok|stpcpy":
        "has no bound or no error; use snprintf, strtol, memcpy with a length",
}
BANNED_OUTSIDE = [  # of the files named, and of tests/
    (r"rand|srand|random|srandom|rand_r|drand48|getrandom|arc4random|getentropy", {"common/base/rand.c"},
     "randomness comes from common/base/rand.h"),
    (r"time|gettimeofday|clock_gettime|ftime|clock", {"common/base/clock.c"},
     "time comes from common/base/clock.h"),
    (r"pthread_create|pthread_cond_timedwait|pthread_condattr_setclock", {"common/os/thread.c"},
     "threads, and waiting until a time, come from common/os/thread.h"),
    (r"system|popen", set(), "no shell from programs; use common/os/child.h"),
    (r"fork|vfork|_Fork|posix_spawn|posix_spawnp", {"common/os/child.c", "bench/"},
     "child processes come from common/os/child.h"),
]

findings = []


def report(path, line, rule, sentence):
    findings.append((path, line, rule, sentence))


def blank_comments_and_strings(text, keep_strings=False):
    """The same text, same line numbers, with comments (and strings) replaced by blanks."""
    def blank(match):
        word = match.group(0)
        if word[0] in "\"'" and keep_strings:
            return word
        return re.sub(r"[^\n]", " ", word)
    return re.sub(r"/\*.*?\*/|//[^\n]*|\"(?:\\.|[^\"\\\n])*\"|'(?:\\.|[^'\\\n])*'", blank, text,
                  flags=re.S)


def line_of(text, offset):
    return text.count("\n", 0, offset) + 1


# ---- the map: sub-folders of layers.mk, doors ----------------------------------------------------

class Rooms:
    """The sub-folders, from top to bottom: lines "ROOMS += fs/admin/commands". And who is pure."""

    def __init__(self, root, files):
        self.order, self.pure, self.files = [], set(), files
        with open(os.path.join(root, "layers.mk"), encoding="utf-8") as f:
            self.order = re.findall(r"^ROOMS \+= (\S+)$", f.read(), re.M)
        with open(os.path.join(root, "ARCHITECTURE.md"), encoding="utf-8") as f:
            cells = re.findall(r"^\| (`[a-z0-9_/]+`(?:, `[a-z0-9_/]+`)*) \|", f.read(), re.M)
        groups = re.findall(r"`(.*?)`", " ".join(cells))
        pairs = {(g, room) for g in groups for room in self.order if f"{room}/".startswith(f"{g}/")}
        if sorted(room for _, room in pairs) != sorted(set(self.order)) or {g for g, _ in pairs} != set(groups):
            report("ARCHITECTURE.md", 1, "rooms", "the table of groups does not fit layers.mk")
        for room in self.order:
            count = sum(os.path.dirname(f) == room for f in files)
            if count == 0 or self.order.count(room) > 1:
                report("layers.mk", 1, "rooms", f"names {room}, which is empty or named twice")
            if count > FILES_MAX:
                report(room, 1, "rooms", f"has {count} files; {FILES_MAX} are allowed")
        for path in files:
            if path.endswith((".c", ".h")) and path.split("/")[0] in FOLDERS:
                with open(os.path.join(root, path), encoding="utf-8", errors="replace") as f:
                    first = re.match(r"/\*.*?\*/", f.read(), re.S)
                if first and re.search(r"(^|[ *])Pure[.:;]", first.group(0)):
                    self.pure.add(path)

    def place(self, path):
        """Its number from the top, or None."""
        room = os.path.dirname(path)
        return self.order.index(room) if room in self.order else None

    def is_pure(self, path):
        return path in self.pure or re.sub(r"\.c$", ".h", path) in self.pure


def load_doors():
    doors = {}
    with open(os.path.join(os.path.dirname(os.path.realpath(__file__)), "doors.txt")) as f:
        for line in f:
            words = line.split("#")[0].split()
            if words:
                doors.setdefault(words[0], set()).update(words[1:])
    return doors


# ---- C sources -----------------------------------------------------------------------------------

def library_of(header):
    for prefix, name in LIBRARIES.items():
        if header.startswith(prefix):
            return name
    return None


def check_own_include(path, line, header, rooms, files):
    folder = path.split("/")[0]
    if header not in files:
        report(path, line, "include", f'"{header}" does not exist from the root of the tree')
        return
    if folder in ("tests", "bench"):
        return
    if header.startswith("tests/"):
        report(path, line, "include", f"{folder}/ may not include from tests/")
        return
    here, there = rooms.place(path), rooms.place(header)
    if here is not None and there is not None and there < here:
        report(path, line, "order", f"{os.path.dirname(path)} may not include "
               f"{os.path.dirname(header)}, which is above it in layers.mk")


def check_includes(path, text, rooms, doors, files):
    pure = rooms.is_pure(path)
    code = blank_comments_and_strings(text, keep_strings=True)
    for match in re.finditer(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^>"]+)[>"]', code, re.M):
        line, own, header = line_of(code, match.start()), match.group(1) == '"', match.group(2)
        if own:
            check_own_include(path, line, header, rooms, files)
            if pure and header not in PURE_MAY_INCLUDE and not rooms.is_pure(header):
                report(path, line, "pure", f"is pure, and {header} does not say so")
            continue
        library = library_of(header)
        if library and path not in doors.get(library, ()) and not path.startswith("tests/"):
            report(path, line, "door", f"<{header}> is included only by "
                   + (" ".join(sorted(doors.get(library, ()))) or "nobody"))
        if pure and header not in PURE_SYSTEM and library not in PURE_LIBRARIES:
            report(path, line, "pure", f"is pure, and may not include <{header}>")


def check_calls(path, code, pure):
    in_tests = path.startswith("tests/")
    rules = list(BANNED.items())
    if not in_tests:
        rules += [(names, sentence) for names, where, sentence in BANNED_OUTSIDE
                  if not path.startswith(tuple(where))]
    for names, sentence in rules:
        for match in re.finditer(r"(?<![\w.>])(" + names + r")\s*\(", code):
            report(path, line_of(code, match.start()), "banned", f"{match.group(1)}(): {sentence}")
    if pure:
        for match in PURE_CALLS.finditer(code):
            report(path, line_of(code, match.start()), "pure",
                   f"is pure, and may not call {match.group(1)}()")


def check_lengths(path, text, code):
    lines = text.count("\n")
    limit = LINES_MAX_H if path.endswith(".h") else LINES_MAX_C
    if path.endswith("_main.c"):
        limit = LINES_MAX_MAIN
    if lines > limit:
        report(path, lines, "length", f"has {lines} lines; {limit} are allowed. Split by concept")
    for number, line in enumerate(text.split("\n"), 1):
        if len(line) > COLUMNS_MAX:
            report(path, number, "length", f"has {len(line)} columns; {COLUMNS_MAX} are allowed")
    start = None
    for number, line in enumerate(code.split("\n"), 1):
        if line.rstrip() == "{":
            start = number
        elif line.rstrip() == "}" and start:
            if number - start + 1 > LINES_MAX_FUNCTION:
                report(path, start, "length", f"this function has {number - start + 1} lines; "
                       f"{LINES_MAX_FUNCTION} are allowed")
            start = None


def check_shape(path, text):
    if not text.startswith("/*"):
        report(path, 1, "comment", "begins without a comment that says what the file is for")
    if path.endswith(".h"):
        guard = "VS_" + re.sub(r"[^A-Z0-9]", "_", path.upper())
        guards = {guard}
        if path.startswith("tests/support/"):
            guards.add(guard.replace("TESTS_SUPPORT_", "TESTS_"))
        if not any(f"#ifndef {g}\n#define {g}\n" in text for g in guards):
            report(path, 1, "guard", f"needs the include guard {guard}")
    for match in re.finditer(r"\b(TODO|FIXME|XXX|HACK)\b", text):
        report(path, line_of(text, match.start()), "marker",
               f"{match.group(1)}: the only marker is NEEDSWORK, with a reason")


def check_c(path, text, rooms, doors, files):
    code = blank_comments_and_strings(text)
    pure = rooms.is_pure(path)
    if path.split("/")[0] in FOLDERS and rooms.place(path) is None:
        report(path, 1, "rooms", "lies in no sub-folder of the list in layers.mk")
    check_includes(path, text, rooms, doors, files)
    check_calls(path, code, pure)
    check_lengths(path, text, code)
    check_shape(path, text)


# ---- dead functions --------------------------------------------------------------------------------

# A prototype or the head of a definition: both begin in the first column, calls never do.
HEAD = re.compile(r"^(?!typedef\b|return\b)[A-Za-z_][\w \t*]*?[ \t*](\w+)[ \t]*\(", re.M)


def check_uncalled(sources, rooms):
    """What pure headers offer is proven by tests and the simulator, so some program must run it.
    A comment above it with NEEDSWORK says what is to call it later."""
    used = set()
    for path, (_, code) in sources.items():
        if path.split("/")[0] in FOLDERS:
            calls = HEAD.sub(lambda m: m.group(0).replace(m.group(1), ""), code)
            used.update(re.findall(r"(?<![\w.>])(?<!struct )\w+", calls))
    for path, (text, code) in sources.items():
        if not path.endswith(".h") or not rooms.is_pure(path):
            continue
        for match in HEAD.finditer(code):
            before = text[:match.start()]
            is_marked = (before.rstrip().endswith("*/")
                         and "NEEDSWORK" in before[before.rfind("/*"):])
            if match.group(1) not in used and not is_marked:
                report(path, line_of(code, match.start()), "uncalled", f"{match.group(1)}(): no "
                       "program calls it; remove it, or call it where a program decides the same")


# ---- every file ----------------------------------------------------------------------------------

def check_text(path, text):
    if "\r" in text:
        report(path, 1, "text", "has carriage returns")
    for number, line in enumerate(text.split("\n"), 1):
        if line != line.rstrip():
            report(path, number, "text", "ends with white space")
        if path.endswith(".sh") and re.search(r"(?<!\|)\| *grep -\w*q", line):
            report(path, number, "pipe", "grep -q ends before the writer does, which fails then; see finds() in tests/e2e/lib.sh")
    if text and not text.endswith("\n"):
        report(path, text.count("\n") + 1, "text", "the last line has no newline")
    if text.endswith("\n\n"):
        report(path, text.count("\n"), "text", "ends with empty lines")


def files_below(root):
    found = set()
    for folder, names, leaves in os.walk(root):
        inside = os.path.relpath(folder, root)
        if inside == ".":
            names[:] = [n for n in names if n not in (".git", "build")]
            inside = ""
        names[:] = [n for n in names if n != "__pycache__"]
        found.update(os.path.join(inside, leaf) for leaf in leaves)
    return found


def main():
    root = os.path.realpath(sys.argv[1] if len(sys.argv) > 1 else ".")
    for name in sorted(os.listdir(root)):
        if name not in ROOT_MAY_HOLD:
            report(name, 1, "root", "does not belong in the root folder")
    files = files_below(root)
    rooms, doors = Rooms(root, files), load_doors()
    sources = {}
    for path in sorted(files):
        with open(os.path.join(root, path), "rb") as f:
            data = f.read()
        if b"\0" in data or "/corpus/" in path or path == ".git":
            continue
        try:
            text = data.decode("utf-8")
        except UnicodeDecodeError:
            report(path, 1, "text", "is not UTF-8")
            continue
        check_text(path, text)
        if path.endswith((".c", ".h")):
            check_c(path, text, rooms, doors, files)
            sources[path] = (text, blank_comments_and_strings(text))
    check_uncalled(sources, rooms)
    for path, line, rule, sentence in sorted(findings):
        print(f"{path}:{line}: {rule}: {sentence}")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
