#!/usr/bin/env python3
"""Runs the examples of a document.

    doc_console.py FILE [WORD]                 the ```console blocks, or with a WORD the ```console WORD blocks
    doc_console.py FILE "## Heading" [SKIP]    the plain and ```console blocks from that heading to the next one,
                                               except for commands that match the regular expression SKIP

The commands run in one bash, in the current directory and environment. Exit code 1 at the first one that fails.

In a plain block, each line is a command that must succeed. In a ```console block, lines that begin with "$ " are
commands, a line "> " continues its command, and the lines below a command are its output (standard output and
error). A line "..." stands for any lines. Under a heading, "..." within a line also stands for any text, and a value
that depends on the machine or the moment for any value of its kind (VARYING), such as a size, a date or an id.

Under a heading, or with DOC_CONSOLE_AWAIT=1, a command that has output is repeated until it prints that output: for
states that are reached in the background. For the same reason, `vstackfs status` in a plain block is repeated while
its verdict is not "ok".

With DOC_CONSOLE_PROMPT, each command is printed after that prompt, with its output. Only `vstackfs status` is then
repeated, so that a command that fails the first time is not hidden."""

import os
import re
import subprocess
import sys
import time

from timing import HANG_S

SECTION = sys.argv[2] if sys.argv[2:] and sys.argv[2].startswith("#") else None
SKIP = sys.argv[3] if SECTION and sys.argv[3:] else None
AWAIT_S = HANG_S if SECTION or os.environ.get("DOC_CONSOLE_AWAIT") else 0
PROMPT = os.environ.get("DOC_CONSOLE_PROMPT")
FENCES = ["```", "```console"] if SECTION else [" ".join(["```console"] + sys.argv[2:3])]

VARYING = [
    r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC",
    r"\d{8}-\d{6}",
    r"@\d+\.\d+",
    r"\b[0-9a-f]{32,64}\b",
    r"\b\d+(?:\.\d+)? (?:B|[KMGT]iB)\b",
    r"\b\d+ %",
    r"\b\d+\.\d+ Mbit/s",
    r"(?:\b\d+ (?:second|minute)s? ago|just now)",
    r"\b\d+ of \d+ fragments\b",
    r"(?:they are being deleted now|there is nothing else to delete)",  # It follows from those counts.
    r"\b\d+ (?:fragments|chunks?|files? with chunks|of them degraded)\b",
    r"\b\d+ minutes\b",
    r"\b\d{4,}\b",
    r" {2,}",  # Columns move with the width of their values.
]


def blocks(path):
    """(opening fence, [(line number, line)])"""
    fence, block = None, []
    inside = SECTION is None
    with open(path, encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            line = line.rstrip("\n")
            if fence is None:
                if SECTION and line.startswith("#"):
                    inside = line == SECTION
                elif line.startswith("```"):
                    fence, block = line, []
            elif line == "```":
                if inside and fence in FENCES:
                    yield fence, block
                fence = None
            else:
                block.append((number, line))


def examples(path):
    """(line number, command, expected lines, or None: it must succeed)"""
    for fence, block in blocks(path):
        current = None
        if fence == "```":
            yield from ((number, line, None) for number, line in block)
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


def line_pattern(line):
    if line == "...":
        return r"(?:.*\n)*?"
    if not SECTION:
        return re.escape(line) + r"\n"
    text = ""
    for index, part in enumerate(re.split("(%s)" % "|".join(VARYING), line)):
        if index % 2 == 0:
            text += re.escape(part).replace(re.escape("..."), ".*")
        else:
            text += next(kind for kind in VARYING if re.fullmatch(kind, part))
    return text + r"\n"


def pattern(lines):
    return re.compile("".join(map(line_pattern, lines)))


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
        # A machine's own service takes the same lock now and then, so any command may have to wait for it.
        if not line.startswith("Waiting for another vstackfs command on this machine"):
            said.append(line.rstrip("\r"))
    said = said[:-1]  # the echo before the end
    return code, "".join(line + "\n" for line in said)


def must_wait(command, expected, code, text):
    if PROMPT and not command.startswith("vstackfs status"):
        return False
    if expected is None:
        return command.startswith("vstackfs status") and code in (3, 4)
    return expected and not pattern(expected).fullmatch(text)


count = 0
for number, command, expected in examples(sys.argv[1]):
    if SKIP and re.search(SKIP, command):
        continue
    deadline = time.monotonic() + AWAIT_S
    code, text = run(command)
    while must_wait(command, expected, code, text) and time.monotonic() < deadline:
        time.sleep(0.1)
        code, text = run(command)
    if expected is None and code != 0:
        print("%s:%d: %s\nexit code %d:\n%s" % (sys.argv[1], number, command, code, text))
        sys.exit(1)
    if expected is not None and not pattern(expected).fullmatch(text):
        print("%s:%d: $ %s\nprinted:\n%sexpected:\n%s" % (sys.argv[1], number, command, text,
                                                          "\n".join(expected)))
        sys.exit(1)
    if PROMPT:
        print(PROMPT, command + "\n" + text)
    count += 1
if not PROMPT:
    print("%d examples" % count)
sys.exit(0 if count else 1)
