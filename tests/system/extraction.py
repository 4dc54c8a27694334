"""Compares what vstack-extract makes of the disks with what the mount shows."""
import os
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


def check_extraction(world):
    """Stops the library, and leaves out as many disks as may fail."""
    machine = world.machine
    if machine.bucket:  # The extractor reads only disks.
        return
    disks = [disk.path for disk in machine.plugged()][stated_tolerance(world):]
    expected = tree(machine.mount)
    world.stop_for_salvage()
    into = machine.directory + '/extracted'
    key = ['--key-file', machine.directory + '/vstack.key'] if 'encrypted' in world.settings.variants else []
    result = subprocess.run([sys.executable, EXTRACTOR, '--to', into, *key, *disks], capture_output=True, text=True)
    if result.returncode != 0:
        raise Violation('the extractor reports a problem', result.stderr)
    found = tree(into)
    shutil.rmtree(into)
    unsettled = unsettled_directories(world)
    paths = [path for path in expected.keys() | found.keys() if not any(is_within(path, top) for top in unsettled)]
    differences = {path: (expected.get(path), found.get(path))
                   for path in paths if expected.get(path) != found.get(path)}
    if differences:
        raise Violation('the extractor and the mount differ', differences)
