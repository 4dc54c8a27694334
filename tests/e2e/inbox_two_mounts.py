#!/usr/bin/env python3
"""inbox_two_mounts.py twins|tar VSTACKFS MOUNT OTHER: races between two mounts that share an inbox."""
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from timing import HANG_S, await_releases

PAIRS = 25


def twins(_, mounts):
    """Both mounts make a folder, rename one, and close a file at the same moment, in different spellings."""
    together = threading.Barrier(2, timeout=HANG_S)

    def run(mount, spell):
        inbox = mount / "inbox"
        for n in range(PAIRS):
            together.wait()
            (inbox / spell(f"made{n}")).mkdir(exist_ok=True)
            (inbox / f"new{n}{mount.name}").mkdir()
            together.wait()
            try:
                (inbox / f"new{n}{mount.name}").rename(inbox / spell(f"renamed{n}"))
            except FileExistsError:
                pass
            with open(inbox / spell(f"file{n}.txt"), "w", encoding="ascii") as file:
                file.write(mount.name)
                file.flush()
                os.fsync(file.fileno())
                together.wait()

    with ThreadPoolExecutor(2) as pool:
        list(pool.map(run, mounts, [str.lower, str.upper]))
    deadline = time.monotonic() + HANG_S
    while sum(name.lower().startswith("file") for name in os.listdir(mounts[0])) < 2 * PAIRS:
        assert time.monotonic() < deadline, os.listdir(mounts[0])
        time.sleep(0.1)
    names = [name.lower() for name in os.listdir(mounts[0])]
    assert len(set(names)) == len(names), sorted({name for name in names if names.count(name) > 1})


def tar(vstackfs, mounts):
    """The system calls of tar for a name that exists, whose file is published between them."""
    Path("/proc/self/comm").write_text("tar", encoding="ascii")
    for publisher in mounts:
        name = f"{publisher.name}/AVCHD/INDEX.BDM"
        path = mounts[0] / "inbox" / name
        path.parent.mkdir(parents=True)
        path.touch()  # An empty file keeps its card waiting.
        try:
            os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL)
            raise AssertionError(f"{path} was free")
        except FileExistsError:
            pass
        (path.parent / "STATUS.BIN").write_bytes(b"status")
        assert path.exists()
        command = [vstackfs, "inbox", "publish", f"{publisher.name}/AVCHD/STATUS.BIN", "--mount", publisher]
        await_releases(mounts[0])
        subprocess.run(command, check=True)
        assert (publisher / name).exists()
        path.unlink()
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL))


{"twins": twins, "tar": tar}[sys.argv[1]](sys.argv[2], [Path(mount) for mount in sys.argv[3:]])
