#!/usr/bin/env python3
"""Prints a reference page with its generated part brought up to date; `make reference` runs it.

    packaging/reference.py BUILD PAGE

The part of PAGE between BEGIN and END comes from the programs' tables, by way of their --help (common/os/usage.c), as
the man pages do. The rest is printed unchanged."""

import re
import subprocess
import sys

BEGIN = "<!-- Generated from the programs' tables by `make reference`. Do not edit. -->\n"
END = "<!-- End of the generated part. -->\n"


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def entries(help_text: str, heading: str) -> list[tuple[str, str]]:
    """(term, text) for each entry of a list. An entry is continued by lines with a deeper indent."""
    block = re.search(rf"^{heading}:\n((?:  .*\n)+)", help_text, re.M)
    found = re.findall(r"^  (\S+(?: \S+)*)(.*(?:\n   .*)*)", block[1] if block else "", re.M)
    return [(term, " ".join(text.split())) for term, text in found if term not in ("--help", "--version")]


def print_list(heading: str, items: list[str]) -> None:
    print(f"\n## {heading}\n")
    for item in items:
        print(f"- {item}")


def command_helps(vstackfs: str) -> dict[str, str]:
    """The help of each command that has no subcommands, and of each subcommand."""
    helps = {}
    for command in output_of(vstackfs, "--complete", "help").split():
        subcommands = output_of(vstackfs, "--complete", "help", command).split()
        for words in [[command, subcommand] for subcommand in subcommands] or [[command]]:
            helps[" ".join(words)] = output_of(vstackfs, *words, "--help")
    return helps


def shared_options(helps: dict[str, str]) -> list[str]:
    """One item for each option and meaning, with the programs that take it."""
    users: dict[tuple[str, str], list[str]] = {}
    for command, help_text in helps.items():
        for entry in entries(help_text, "Options"):
            users.setdefault(entry, []).append(command)
    return [f"`{term}` ({', '.join(programs)}): {text}" for (term, text), programs in sorted(users.items())]


def main() -> None:
    build, page = sys.argv[1:]
    with open(page, encoding="utf-8") as file:
        before, rest = file.read().split(BEGIN)
    helps = command_helps(f"{build}/vstackfs")
    daemons = {name: output_of(f"{build}/{name}", "--help") for name in ("vstack-node", "vstack-meta")}
    files = [entry for help_text in (helps | daemons).values() for entry in entries(help_text, "Files")]

    print(before + BEGIN, end="")
    print_list("Mount options", [f"`{term}`: {text}" for term, text in entries(helps.pop("mount"), "Options")])
    print_list("Options of the daemons", shared_options(daemons))
    print_list("Files", [f"`{term}`: {text}" for term, text in dict.fromkeys(files)])
    print("\n" + END + rest.split(END)[1], end="")


if __name__ == "__main__":
    main()
