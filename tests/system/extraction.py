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
DAMAGE_HOLDS = ('unreadable', 'no_video', 'shorter')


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


def release_damaged_videos(world: World) -> bool:
    """Return whether any was held. The extractor would add them, as tests/e2e/cases/salvage_holds.sh checks."""
    is_held = any(entry.get('hold') in DAMAGE_HOLDS for entry in world.trash_entries())
    if is_held:
        world.machine.on_mount('trash', 'release')
    return is_held


def extract_and_compare(world: World) -> dict:
    """Stop the library, and leave out as many disks as may fail. Return the differences."""
    machine = world.machine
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
    return {path: (expected.get(path), found.get(path)) for path in paths if expected.get(path) != found.get(path)}


def check_extraction(world):
    if world.machine.bucket:  # The extractor reads only disks.
        return
    release_damaged_videos(world)
    while differences := extract_and_compare(world):
        # A replacement may have been judged just before the stop. Its hold is then still there.
        world.start()
        if not release_damaged_videos(world):
            raise Violation('the extractor and the mount differ', differences)
