#!/usr/bin/env python3
"""Checks the references in every Markdown file of a tree; prints "path:line: rule: sentence" for each finding.

    tests/lint/links.py [ROOT]          exit code 0: no finding, 1: findings

link    A relative link or image must name a file or directory of the tree. URLs are not fetched.
anchor  Its #fragment must be a heading of that page, spelled as GitHub does.
path    A word that starts with a top-level directory, or the name of a page (FORMAT.md), must exist, in prose and in
        code blocks. A module may be cited without its extension (meta/consensus/paxos). A glob, or a path with a
        placeholder (NAME, <name>), must match at least one file.
"""

import fnmatch
import os
import re
import sys
from collections.abc import Iterator
from urllib.parse import unquote

INLINE_LINK = re.compile(r"\]\(\s*<?([^)\s>]+)>?(?:\s+\"[^\"]*\")?\s*\)")
LINK_DEFINITION = re.compile(r"^ {0,3}\[[^\]]+\]:\s+<?([^\s>]+)")
CODE_SPAN = re.compile(r"(`+).+?\1")
URL = re.compile(r"[a-z][a-z0-9+.-]*:")
PLACEHOLDER = re.compile(r"<[\w-]+>|(?<![A-Za-z])(?:NAME|FILE|DIR|FOLDER|VERSION|COMMIT)(?![A-Za-z])|…|\.\.\.")
# The names of cluster members in certificates look like paths: meta/1, node/n3, node/ID.
MEMBER_NAME = re.compile(r"(meta|node)/(n?\d+|[A-Z]+)")


def list_tree(root: str) -> set[str]:
    """Every file and directory, relative to the root. Build output does not count: a fresh clone has none."""
    paths = {"."}
    for directory, subdirectories, files in os.walk(root):
        if directory == root:
            subdirectories[:] = [name for name in subdirectories if name not in (".git", "build")]
        paths.update(os.path.relpath(os.path.join(directory, name), root) for name in subdirectories + files)
    return paths


def read_lines(path: str) -> Iterator[tuple[int, str, bool]]:
    """(line number, line, whether it belongs to a fenced code block)"""
    fence = ""
    with open(path, encoding="utf-8", errors="replace") as page:
        for number, line in enumerate(page, 1):
            marker = re.match(r"\s*(`{3,}(?!.*`)|~{3,})", line)
            yield number, line.rstrip("\n"), bool(fence or marker)
            if marker and not fence:
                fence = marker[1]
            elif marker and marker[1].startswith(fence) and line.strip() == marker[1]:
                fence = ""


def list_anchors(path: str) -> set[str]:
    anchors: set[str] = set()
    for _, line, is_code in read_lines(path):
        heading = re.match(r"#{1,6} +(.*)", line)
        if heading and not is_code:
            anchor = first = re.sub(r"[^\w -]", "", INLINE_LINK.sub("", heading[1]).strip().lower()).replace(" ", "-")
            repeats = 0
            while anchor in anchors:
                repeats += 1
                anchor = f"{first}-{repeats}"
            anchors.add(anchor)
    return anchors


class Tree:
    def __init__(self, root: str) -> None:
        self.root = root
        self.paths = list_tree(root)
        self.modules = {os.path.splitext(path)[0] for path in self.paths}
        top = "|".join(re.escape(p) for p in self.paths - {"."} if "/" not in p and os.path.isdir(f"{root}/{p}"))
        self.citation = re.compile(rf"(?<![\w/.$:}}>*-])(?:\./)?((?:{top})/(?:[\w./*@+…-]|<[\w-]+>)*|[\w-]+\.md\b)")

    def check_link(self, page: str, target: str) -> Iterator[str]:
        if URL.match(target):
            return
        file, _, anchor = unquote(target).partition("#")
        path = os.path.normpath(os.path.join(os.path.dirname(page), file)) if file else page
        if path not in self.paths:
            yield f"link: {target}: there is no {path} in the repository"
        elif anchor and path.endswith(".md") and anchor not in list_anchors(f"{self.root}/{path}"):
            yield f"anchor: {target}: {path} has no such heading"

    def has_path(self, word: str) -> bool:
        pattern = PLACEHOLDER.sub("*", word).rstrip("./")
        if "/" not in word:
            return any(os.path.basename(path) == word for path in self.paths)
        return pattern in self.paths or pattern in self.modules or bool(fnmatch.filter(self.paths, pattern))

    def check_page(self, page: str) -> Iterator[str]:
        for number, line, is_code in read_lines(f"{self.root}/{page}"):
            findings = []
            if not is_code:
                prose = CODE_SPAN.sub("", line)
                for target in INLINE_LINK.findall(prose) + LINK_DEFINITION.findall(prose):
                    findings += self.check_link(page, target)
                line = LINK_DEFINITION.sub("", INLINE_LINK.sub("]", line))
            for word in self.citation.findall(line):
                if not MEMBER_NAME.fullmatch(word.rstrip(".")) and not self.has_path(word):
                    findings.append(f"path: {word} does not exist")
            yield from (f"{page}:{number}: {finding}" for finding in findings)


def main() -> int:
    tree = Tree(os.path.realpath(sys.argv[1] if len(sys.argv) > 1 else "."))
    findings = [finding for page in sorted(tree.paths) if page.endswith(".md") for finding in tree.check_page(page)]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
