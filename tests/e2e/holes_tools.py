#!/usr/bin/env python3
"""holes_tools.py WORK EXT4 MOUNT: runs rsync, cp and tar with their options for holes and
preallocation, and single system calls, on ext4 and on a mount. Prints what differs."""
import ctypes
import errno
import mmap
import os
import random
import shutil
import subprocess
import sys

KIB, MIB = 1 << 10, 1 << 20
KEEP_SIZE, PUNCH, ZERO = 1, 3, 16
LIBC = ctypes.CDLL(None, use_errno=True)
WORK, EXT4, MOUNT = sys.argv[1:]
RANDOM = random.Random(1)
differences = []

# name: size, and the ranges with data
SHAPES = {
    "byte": (1, [(0, 1)]),
    "small": (1001, [(0, 1001)]),
    "small-hole-at-end": (20001, [(0, 10)]),
    "odd": (200001, [(0, 200001)]),
    "even": (200000, [(0, 200000)]),
    "only-hole": (200001, []),
    "hole-at-start": (300001, [(200000, 300001)]),
    "hole-at-end": (300001, [(0, 100001)]),
    "large-hole-in-middle": (10 * MIB + 1, [(0, 70001), (10 * MIB - 70000, 10 * MIB + 1)]),
}
RSYNC = "rsync -aI {} $FROM/ $TO/"
# command, and what the destination has before: nothing, the first half, or longer, other files; or
# files that fallocate(1) has made, with these options and so many bytes too many
ALLOCATED = {"allocated": ([], 0), "allocated-longer": ([], 70001), "reserved": (["-n"], 70001)}
RUNS = [
    (RSYNC.format("-S --preallocate"), ["nothing", "inbox"]),
    (RSYNC.format("--preallocate"), ["nothing"]),
    (RSYNC.format("-S"), ["inbox"]),
    (RSYNC.format("-S --preallocate --inplace"), ["half", "longer", "inbox"]),
    (RSYNC.format("-S --preallocate --inplace --no-whole-file"), ["half", "longer"]),
    (RSYNC.format("--preallocate --append"), ["half"]),
    (RSYNC.format("--preallocate --append-verify"), ["half"]),
    (RSYNC.format("-S --preallocate --inplace"), list(ALLOCATED)),
    (RSYNC.format("-S --inplace --no-whole-file"), ["allocated-longer"]),
    (RSYNC.format("--preallocate --append"), ["reserved"]),
    ("cp -r --sparse=always $FROM/. $TO", ["longer", "inbox", "allocated-longer"]),
    ("cp -r --sparse=never $FROM/small* $FROM/hole* $TO", ["nothing"]),
    ("tar -C $FROM -cSf - . | tar -C $TO -xf - --overwrite", ["longer"]),
]
READERS = [
    "cp -r $FROM/. $TO",
    "cp -r --sparse=always $FROM/. $TO",
    "tar -C $FROM -cSf - . | tar -C $TO -xf -",
    "tar -C $FROM -cSf - --hole-detection=raw . | tar -C $TO -xf -",
    RSYNC.format("-S"),
]


def expect(what, on_ext4, on_mount):
    if on_ext4 != on_mount:
        differences.append(f"{what}: {str(on_ext4)[:80]} on ext4, {str(on_mount)[:80]} here")


def run(command, source, to):
    subprocess.run(["bash", "-o", "pipefail", "-c", command], check=True,
                   env=dict(os.environ, FROM=source, TO=to))


def read(path):
    with open(path, "rb") as file:
        return file.read()


def expect_same_files(what, on_ext4, *folders):
    """A file is in the first of `folders` that has it."""
    for name in os.listdir(on_ext4):
        wanted, got = read(f"{on_ext4}/{name}"), None
        for folder in folders:
            try:
                got = read(f"{folder}/{name}")
                break
            except FileNotFoundError:
                pass
        if got != wanted:
            differences.append(f"{what}: {name} has {got and len(got)} bytes, which are not the "
                               f"{len(wanted)} on ext4")


def make_sources():
    os.mkdir(f"{WORK}/source")
    for name, (size, ranges) in SHAPES.items():
        with open(f"{WORK}/source/{name}", "wb") as file:
            file.truncate(size)
            for start, end in ranges:
                os.pwrite(file.fileno(), RANDOM.randbytes(end - start).replace(b"\0", b"\1"), start)


def prepare(folder, before):
    os.mkdir(folder)
    for name, (size, _) in SHAPES.items() if before in ALLOCATED else []:
        options, more = ALLOCATED[before]
        open(f"{folder}/{name}", "wb").close()
        subprocess.run(["fallocate", *options, "-l", str(size + more), f"{folder}/{name}"], check=True)
    for name, (size, _) in SHAPES.items() if before in ("half", "longer") else []:
        with open(f"{folder}/{name}", "wb") as file:
            file.write(read(f"{WORK}/source/{name}")[:min(size // 2, MIB)] if before == "half"
                       else b"o" * min(size, MIB))
            if before == "longer":
                os.pwrite(file.fileno(), b"old", size + 4)


def check_writers():
    runs = [(command, before) for command, befores in RUNS for before in befores]
    for number, (command, before) in enumerate(runs):
        name = f"run{number}"
        folder = f"{MOUNT}/inbox/{name}" if before == "inbox" else f"{MOUNT}/{name}"
        for to in f"{EXT4}/{name}", folder:
            prepare(to, before)
            run(command, f"{WORK}/source", to)
        expect_same_files(f"{command} over {before}", f"{EXT4}/{name}", folder, f"{MOUNT}/{name}")
        shutil.rmtree(f"{EXT4}/{name}")


def check_readers(what, on_ext4, on_mount, before_each):
    """The shells start first: a new process closes inherited descriptors, which commits a file."""
    back = f"{WORK}/back"
    shells = [subprocess.Popen(["bash", "-o", "pipefail", "-c", f"read -r; {command}"],
                               stdin=subprocess.PIPE, env=dict(os.environ, FROM=on_mount, TO=back))
              for command in READERS]
    for command, shell in zip(READERS, shells):
        before_each()
        os.mkdir(back)
        shell.communicate(b"\n")
        assert shell.returncode == 0, command
        expect_same_files(f"{command} of {what}", on_ext4, back)
        shutil.rmtree(back)


def fallocate(fd, mode, offset, length):
    if LIBC.fallocate(fd, mode, ctypes.c_int64(offset), ctypes.c_int64(length)) != 0:
        raise OSError(ctypes.get_errno(), "fallocate")


def write(fd, offset, length):
    os.pwrite(fd, b"w" * length, offset)


def data_ranges(fd):
    ranges, end = [], 0
    try:
        while True:
            start = os.lseek(fd, end, os.SEEK_DATA)
            end = os.lseek(fd, start, os.SEEK_HOLE)
            ranges.append((start, end))
    except OSError as error:
        assert error.errno == errno.ENXIO, error
    return ranges


def check_calls():
    """Few extents and whole blocks, so that ext4 has no blocks but those of the data."""
    unit = 128 * KIB
    sequences = [
        [(fallocate, 0, 0, 8), (write, 0, 2), (os.fsync,), (fallocate, PUNCH, 4, 2),
         (os.ftruncate, 7), (os.ftruncate, 9)],
        [(fallocate, KEEP_SIZE, 0, 8), (write, 0, 2), (os.fsync,), (os.ftruncate, 2)],
        [(os.ftruncate, 8), (os.fsync,), (write, 2, 1), (fallocate, PUNCH, 4, 4), (os.fsync,),
         (fallocate, 0, 1, 4), (fallocate, PUNCH, 0, 8)],
        [(write, 0, 4), (os.fsync,), (fallocate, ZERO, 2, 4), (os.ftruncate, 0)],
    ]
    for number, sequence in enumerate(sequences):
        fds = [os.open(f"{top}/calls{number}", os.O_RDWR | os.O_CREAT) for top in (EXT4, MOUNT)]
        for step, (call, *arguments) in enumerate(sequence):
            mode = [arguments.pop(0)] if call is fallocate else []
            seen = []
            for fd in fds:
                call(fd, *mode, *(n * unit for n in arguments))
                seen.append((os.fstat(fd).st_size, os.fstat(fd).st_blocks, data_ranges(fd)))
            expect(f"size, blocks and data after step {step} of sequence {number}", *seen)
        for fd in fds:
            os.close(fd)


def check_reopened():
    """As a torrent client: allocate, close, and open the file again for each piece. Once it is
    closed, st_blocks covers what SEEK_DATA shows, and that is what ext4 shows."""
    unit = 128 * KIB
    sequences = {
        "unwritten": [(fallocate, 0, 0, 8)],
        "pieces": [(fallocate, 0, 0, 8), (write, 5, 1), (write, 1, 2), (fallocate, 0, 0, 8), (write, 7, 1)],
        "reserved": [(fallocate, KEEP_SIZE, 0, 8), (write, 0, 1), (write, 3, 1)],
        "cut": [(write, 0, 2), (fallocate, 0, 0, 8), (fallocate, PUNCH, 0, 1), (os.ftruncate, 4)],
    }
    for top in EXT4, MOUNT:
        os.mkdir(f"{top}/reopened")
    for name, sequence in sequences.items():
        for step, (call, *arguments) in enumerate(sequence):
            mode = [arguments.pop(0)] if call is fallocate else []
            seen = []
            for top in EXT4, MOUNT:
                with open(os.open(f"{top}/reopened/{name}", os.O_RDWR | os.O_CREAT), "wb") as file:
                    call(file.fileno(), *mode, *(n * unit for n in arguments))
                with open(f"{top}/reopened/{name}", "rb") as file:
                    seen.append((os.fstat(file.fileno()).st_size, data_ranges(file.fileno())))
            expect(f"size and data of {name} after step {step}", *seen)
            blocks = os.stat(f"{MOUNT}/reopened/{name}").st_blocks
            if blocks * 512 < sum(end - start for start, end in seen[1][1]):
                differences.append(f"{name} has {blocks} blocks after step {step}, for the data {seen[1][1]}")
    check_readers("preallocated files", f"{EXT4}/reopened", f"{MOUNT}/reopened", lambda: None)


def open_files(folder):
    """Return descriptors and mappings of files whose only data is not committed."""
    os.mkdir(folder)
    fds = {}
    for name in "new", "small", "in-hole", "punched", "preallocated", "mapped":
        fds[name] = os.open(f"{folder}/{name}", os.O_RDWR | os.O_CREAT, 0o644)
    for name in "in-hole", "punched", "mapped":
        os.ftruncate(fds[name], MIB)
        os.fsync(fds[name])
    write(fds["new"], 300 * KIB, 1001)
    write(fds["small"], 0, 11)
    write(fds["in-hole"], 300 * KIB, 1001)
    write(fds["punched"], 0, 1001)
    os.fsync(fds["punched"])
    fallocate(fds["punched"], PUNCH, 512 * KIB, 256 * KIB)
    fallocate(fds["preallocated"], 0, 0, MIB)
    write(fds["preallocated"], 300 * KIB, 1001)
    return list(fds.values()), mmap.mmap(fds["mapped"], MIB)


def check_open_files():
    opened = []

    def change_mappings():
        if not opened:
            opened.extend(open_files(f"{top}/open") for top in (EXT4, MOUNT))
        offset = RANDOM.randrange(MIB)
        for _, mapping in opened:
            mapping[offset] = 1

    check_readers("open files", f"{EXT4}/open", f"{MOUNT}/open", change_mappings)
    for fds, mapping in opened:
        mapping.close()
        for fd in fds:
            os.close(fd)


make_sources()
check_writers()
check_readers("stored files", f"{WORK}/source", f"{MOUNT}/run0", lambda: None)
check_calls()
check_reopened()
check_open_files()
print("\n".join(differences))
sys.exit(1 if differences else 0)
