#!/usr/bin/env python3
"""What the file system of an empty folder answers to system calls: posix/run.py DIR [TOPIC...]

Needs root: it becomes ordinary users. Run it on two file systems and compare what it prints.
"""

import multiprocessing
import os
import sys

import acls
import contents
import kinds
import names
import open_flags
import rules
import sharing
import xattrs

MODULES = acls, contents, kinds, names, open_flags, sharing, xattrs
TOPICS = [topic for module in MODULES for topic in module.TOPICS]


def answers(function, path):
    """In a process of its own: user, umask and working folder belong to the process."""
    topic = rules.Topic(function.__name__.replace("_", " "))
    os.mkdir(path)
    os.chdir(path)
    os.chdir(rules.folder("here", 0o777))
    os.umask(0o022)
    function(topic)
    os.chdir("/")
    return topic.lines


def main():
    base, wanted = os.path.realpath(sys.argv[1]), sys.argv[2:]
    chosen = [f for f in TOPICS if not wanted or f.__name__ in wanted]
    work = [(function, os.path.join(base, function.__name__)) for function in chosen]
    with multiprocessing.Pool(len(work), maxtasksperchild=1) as pool:
        for lines in pool.starmap(answers, work, chunksize=1):
            for line, text in lines:
                print(f"{line}\t{text}")


if __name__ == "__main__":
    main()
