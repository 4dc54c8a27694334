#!/usr/bin/env bash
# A name that is replaced again and again is always there: no call on it says ENOENT or ESTALE. The
# same for a file of the inbox that is stored under its final name meanwhile. (Not link(2): Linux
# refuses it by itself when it has waited for the rename, on any file system.)
. "$(dirname "$0")/../lib.sh"

vs_mount -o alias=3600 # a name in the inbox stays valid after the publish
cat >"$WORK/replaced.py" <<'END_PY'
import os, sys, threading, time

folder, seconds = sys.argv[1], 8
os.chdir(folder)
end = time.monotonic() + seconds
wrong = []


def write(path, data):
    with open(path, "wb") as f:
        f.write(data)


def replace():
    while time.monotonic() < end:
        write("new", os.urandom(100))
        os.rename("new", "film")
        os.symlink("film", "new")
        os.rename("new", "link")


def repeat(name, call):
    count = 0
    while time.monotonic() < end:
        count += 1
        try:
            call()
        except OSError as e:
            wrong.append(f"{name}, call {count}: {e}")


CALLS = {
    "stat": lambda: os.stat("film"),
    "open": lambda: open("film", "rb").close(),
    "open to write": lambda: open("film", "r+b").close(),
    "chmod": lambda: os.chmod("film", 0o644),
    "chown": lambda: os.chown("film", 0, 0),
    "utime": lambda: os.utime("film"),
    "truncate": lambda: os.truncate("film", 100),
    "setxattr": lambda: os.setxattr("film", "user.note", b"1"),
    "listxattr": lambda: os.listxattr("film"),
    "readlink": lambda: os.readlink("link"),
}
write("film", b"first")
os.symlink("film", "link")
threads = [threading.Thread(target=replace)]
threads += [threading.Thread(target=repeat, args=call) for call in CALLS.items()]
for t in threads:
    t.start()
for t in threads:
    t.join()
for n in range(30):  # the same upload again: it goes as soon as it is known to be stored already
    write("inbox/same", b"same")
    try:
        os.chmod("inbox/same", 0o644)
        os.utime("inbox/same")
    except OSError as e:
        wrong.append(f"upload {n}: {e}")
print("\n".join(wrong))
sys.exit(1 if wrong else 0)
END_PY
python3 "$WORK/replaced.py" "$MNT" || fail "a name that is always there was missing"

# Files that are removed and made anew all the time are there or not: no call says ESTALE, however often it meets that.
cat >"$WORK/removed.py" <<'END_PY'
import multiprocessing, os, sys, time

os.chdir(sys.argv[1])
end = time.monotonic() + 4


def repeat(call, name):
    while time.monotonic() < end:
        try:
            call(name)
        except FileNotFoundError:
            pass


def remake(name):
    open(name, "a").close()
    os.unlink(name)


def cut(name):
    os.truncate(name, 100)


def read(name):
    with open(name, "rb") as f:
        f.read()


callers = [multiprocessing.Process(target=repeat, args=(call, name)) for name in "ab" for call in (remake, remake, cut, read)]
for c in callers:
    c.start()
for c in callers:
    c.join()
sys.exit(any(c.exitcode for c in callers))
END_PY
python3 "$WORK/removed.py" "$MNT" || fail "a call met a file that was removed"
