#!/usr/bin/env python3
"""Runs the examples of a document.

    doc_console.py FILE [WORD]                 those that say what they print
    doc_console.py FILE "## Heading" [SKIP]    the commands of a section, which must succeed

In the current directory, with the environment as it is, one after the other in one bash. Exit code 1 at the
first command that does something else.

The first kind is a block ```console, or with a WORD ```console WORD: lines that begin with "$ " are commands;
a line "> " goes on with its command; the lines below a command are its output (standard output and error). A
line "..." stands for any lines. The second kind is each line of a plain block ``` below that heading, but for
those that match the regular expression SKIP.

With DOC_CONSOLE_AWAIT=1 a command of the first kind is repeated until it prints its output: for read-only
examples of a state that a cluster reaches in the background."""

import os
import re
import subprocess
import sys
import time

from timing import HANG_S

AWAIT_S = HANG_S if os.environ.get("DOC_CONSOLE_AWAIT") else 0
SECTION = sys.argv[2] if sys.argv[2:] and sys.argv[2].startswith("#") else None
FENCE = "```" if SECTION else " ".join(["```console"] + sys.argv[2:3])


def blocks(path):
    block = None
    inside = SECTION is None
    with open(path, encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            line = line.rstrip("\n")
            if SECTION and block is None and line.startswith("#"):
                inside = line == SECTION
            if inside and line == FENCE and block is None:
                block = []
            elif line == "```" and block is not None:
                yield block
                block = None
            elif block is not None:
                block.append((number, line))


def examples(path):
    """(line number, command, expected lines, or None: it must succeed)"""
    for block in blocks(path):
        current = None
        if SECTION:
            yield from ((n, line, None) for n, line in block if not sys.argv[3:] or not re.search(sys.argv[3], line))
            continue
        for number, line in block:
            if line.startswith("$ "):
                if current:
                    yield current
                current = (number, line[2:], [])
            elif current and line.startswith("> ") and not current[2]:
                current = (number, current[1] + "\n" + line[2:], [])
            elif current:
                current[2].append(line)
        if current:
            yield current


def pattern(lines):
    parts = [r"(?:.*\n)*?" if line == "..." else re.escape(line) + r"\n" for line in lines]
    return re.compile("".join(parts))


END = "--- end of command ---"
shell = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         text=True, bufsize=1)


def run(command):
    """(exit code, output)"""
    shell.stdin.write("%s\ncode=$?; echo; echo '%s' $code\n" % (command, END))
    shell.stdin.flush()
    said = []
    for line in shell.stdout:
        line = line.rstrip("\n")
        if line.startswith(END):
            code = int(line[len(END):])
            break
        said.append(line.rstrip("\r"))
    said = said[:-1]  # the echo before the end
    return code, "".join(line + "\n" for line in said)


count = 0
for number, command, expected in examples(sys.argv[1]):
    deadline = time.monotonic() + AWAIT_S
    code, text = run(command)
    while expected and not pattern(expected).fullmatch(text) and time.monotonic() < deadline:
        time.sleep(0.1)
        code, text = run(command)
    if expected is None and code != 0:
        print("%s:%d: %s\nexit code %d:\n%s" % (sys.argv[1], number, command, code, text))
        sys.exit(1)
    if expected is not None and not pattern(expected).fullmatch(text):
        print("%s:%d: $ %s\nprinted:\n%sexpected:\n%s" % (sys.argv[1], number, command, text,
                                                        "\n".join(expected)))
        sys.exit(1)
    count += 1
print("%d examples" % count)
sys.exit(0 if count else 1)
