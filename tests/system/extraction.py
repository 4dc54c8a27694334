"""Compares what vstack-extract makes of the disks with what the mount shows."""
import os
import re
import shutil
import stat
import subprocess
import sys

from disk_operations import stated_tolerance
from machine import Violation
from model import CARDS, is_within
from world import World

EXTRACTOR = os.path.dirname(os.path.abspath(__file__)) + '/../../node/directory/vstack-extract.py'


def describe(path):
    found = os.lstat(path)
    if stat.S_ISLNK(found.st_mode):
        return os.readlink(path)
    # The group's bits are cleared in place of an ACL.
    attributes = found.st_mode & ~stat.S_IRWXG, found.st_uid, found.st_gid, found.st_mtime_ns
    if stat.S_ISDIR(found.st_mode):
        return attributes
    with open(path, 'rb') as file:
        return *attributes, found.st_nlink, hash(file.read())


def tree(top):
    """Leave out the names that only a mount has."""
    paths = []
    for directory, folders, files in os.walk(top):
        if directory == top and '.vstack' in folders:
            folders.remove('.vstack')
        paths += [f'{directory}/{name}' for name in folders + files]
    return {os.path.relpath(path, top): describe(path) for path in paths if path != top + '/inbox/.ignore'}


def unsettled_directories(world: World) -> list[str]:
    """The mount hides the emptied folders of the inbox, and may publish the files there until it stops."""
    has_waiting_files = any(path.startswith('inbox/') for path in world.loose)
    return [f'inbox/{CARDS}', CARDS] if has_waiting_files else [f'inbox/{CARDS}']


def without_held_videos(found: dict, expected: dict, into: str, notes: str, held_sizes: set[int]) -> dict:
    """Take out the videos that the trash holds for a damaged replacement, and give that its name back."""
    def is_held(path: str) -> bool:
        return os.path.isfile(f'{into}/{path}') and os.path.getsize(f'{into}/{path}') in held_sizes

    rest = dict(found)
    for path, name in re.findall(r'^vstack-extract: (.*): this is the version .* the later one is (.*)$', notes, re.M):
        if is_held(path):
            rest[path] = rest.pop(os.path.join(os.path.dirname(path), name), None)
    return {path: file for path, file in rest.items() if path in expected or not is_held(path)}


def check_extraction(world):
    """Stops the library, and leaves out as many disks as may fail."""
    machine = world.machine
    if machine.bucket:  # The extractor reads only disks.
        return
    disks = [disk.path for disk in machine.plugged()][stated_tolerance(world):]
    expected = tree(machine.mount)
    # A replacement may still be judged before the mount stops, so any item may be held by then.
    held_sizes = {entry['size'] for entry in world.trash_entries()}
    world.stop_for_salvage()
    into = machine.directory + '/extracted'
    key = ['--key-file', machine.directory + '/vstack.key'] if 'encrypted' in world.settings.variants else []
    result = subprocess.run([sys.executable, EXTRACTOR, '--to', into, *key, *disks], capture_output=True, text=True)
    if result.returncode != 0:
        raise Violation('the extractor reports a problem', result.stderr)
    found = without_held_videos(tree(into), expected, into, result.stderr, held_sizes)
    shutil.rmtree(into)
    unsettled = unsettled_directories(world)
    paths = [path for path in expected.keys() | found.keys() if not any(is_within(path, top) for top in unsettled)]
    differences = {path: (expected.get(path), found.get(path))
                   for path in paths if expected.get(path) != found.get(path)}
    if differences:
        raise Violation('the extractor and the mount differ', differences)
