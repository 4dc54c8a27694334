#!/usr/bin/env python3
"""Checks that the manual covers what the sources have; prints "path:line: rule: sentence" for each finding.

    tests/lint/manual.py [ROOT]          exit code 0: no finding, 1: findings

cause     Each cause of the verdict has an entry in the troubleshooting page.
remedy    Each cause has a test that produces it, follows its remedy, and sees it go.
variable  Each environment variable that a program reads by name is in the reference.
page      A page that a source file, script or unit cites, by its path or its name, exists.
index     The index links to each page.
"""

import os
import re
import sys
from collections.abc import Iterator

from links import list_tree

TROUBLESHOOTING = "docs/operations/TROUBLESHOOTING.md"
REFERENCE = "docs/reference/OPTIONS.md"
INDEX = "docs/README.md"
PROGRAM_SOURCE = re.compile(r"(fs|ingest|meta|node|sched|common)/.*\.c")
TEST_SOURCE = re.compile(r"tests/(e2e/cases/.*\.sh|unit/.*\.c)")
CITING_FILE = re.compile(r"(?!tests/(lint|released|fuzz/corpus)/).*(?<!\.md)(?<!\.webp)(?<!\.pyc)")
CAUSE_STATEMENT = re.compile(r'(?:problem_begin|verdict_begin_node_fault)\([^";]*"(\w+)"')
# The helpers of tests/e2e/lib.sh, a row of tests/e2e/cases/verdict.sh, and their counterpart in unit tests.
REMEDY_TEST = re.compile(r'^[^#\n]*\bcured_(?:by|now_by|by_pasting|at_once) (\w+)|^row(?: \w+){4} (\w+) '
                         r'|^ +check_cured\(\w+, "(\w+)"', re.M)


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def matches(pattern: re.Pattern[str] | str, text: str) -> Iterator[tuple[int, str]]:
    """(line number, the last group or else the whole match)"""
    for match in re.finditer(pattern, text):
        yield text.count("\n", 0, match.start()) + 1, match[match.lastindex or 0]


def check(paths: set[str]) -> Iterator[str]:
    entries = "".join(re.findall(r"^\| [^|]*", read(TROUBLESHOOTING), re.M))
    names = {os.path.basename(path) for path in paths}
    tests = [path for path in paths if TEST_SOURCE.fullmatch(path) and os.path.isfile(path)]
    tested = {cause for path in tests for _, cause in matches(REMEDY_TEST, read(path))}
    reference, index = read(REFERENCE), read(INDEX)
    for path in sorted(filter(os.path.isfile, paths)):
        if re.fullmatch(r"docs/.*\.md", path) and path != INDEX and f"({path.removeprefix('docs/')})" not in index:
            yield f"{path}:1: index: {INDEX} has no link to this page"
        text = read(path) if CITING_FILE.fullmatch(path) else ""
        for line, page in matches(r"docs/[\w/-]+\.md|(?<![\w/])[A-Z_]+\.md", text):
            if page not in paths and page not in names:
                yield f"{path}:{line}: page: {page} does not exist"
        if not PROGRAM_SOURCE.fullmatch(path):
            continue
        for line, name in matches(r'getenv\("(\w+)"\)', text):
            if f"`{name}`" not in reference:
                yield f"{path}:{line}: variable: {REFERENCE} lacks {name}"
        for line, cause in matches(CAUSE_STATEMENT, text if path.startswith("meta/report/") else ""):
            if f"`{cause}`" not in entries:
                yield f"{path}:{line}: cause: {TROUBLESHOOTING} has no entry for {cause}"
            if cause not in tested:
                yield f"{path}:{line}: remedy: no test follows the remedy of {cause}; see cured_by in tests/e2e/lib.sh"


def main() -> int:
    os.chdir(sys.argv[1] if len(sys.argv) > 1 else ".")
    findings = list(check(list_tree(".")))
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
