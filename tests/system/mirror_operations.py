"""`mirror`. A complete run leaves an equal copy, a file that fails keeps its copy, and old content is always kept.

What the user puts into a mirror stays, and so does what the library lacks at `--adopt`. A restore brings back all that
the mirror has made, also after a kill.
"""
import contextlib
import json
import os
import shutil
import subprocess

from copy_operations import content, empty_directory
from machine import Violation
from model import TOPS, is_within
from world import require

STATE = '.vstackfs-mirror'
SAVED = '.saved'  # ends the names of the user's copies
KILL_AFTER_S = (0.005, 0.02, 0.05, 0.15)


def is_bookkeeping(parent, name):
    return parent.endswith(STATE) or name.startswith('.vstackfs-') and name.endswith('.part')


def contents(directory):
    return {os.path.relpath(f'{parent}/{name}', directory): content(f'{parent}/{name}')
            for parent, _, names in os.walk(directory) for name in names if not is_bookkeeping(parent, name)}


def visible(files):
    return {path: data for path, data in files.items() if not is_within(path, STATE)}


def some_mirror(world, dice):
    require(not world.was_metadata_full)
    top = dice.pick(top for top in TOPS if os.path.isdir(world.path(top)))
    directory = f'{world.machine.directory}/outside/mirror-{top}'
    os.makedirs(directory, exist_ok=True)
    return top, directory


def probable_losses(world, top):
    entries = json.loads(world.machine.on_mount('trash', 'ls', '--json', world.path(top)))['entries']
    return {entry['path'][len(top) + 1:] for entry in entries if 'alarm' in entry}


def mirror_folder(world, dice):
    top, directory = some_mirror(world, dice)
    before, lost = contents(directory), probable_losses(world, top)
    # A restore, or a new directory of this name, needs --adopt.
    options = [option for option in ('--verify', '--adopt') if dice.chance(0.5)]
    result = world.machine.execute('mirror', '--json', '--plain', '--keep=3650d', '--overdue=never', *options,
                                   world.path(top), directory)
    report, after = json.loads(result.stdout), contents(directory)
    world.say(f'{top} {" ".join(options)}: {" ".join(result.stdout.split())} {result.stderr.strip()}')
    if report['damaged']:
        raise Violation('mirror had accepted a wrong copy', report['damaged'])
    if not set(before.values()) <= set(after.values()):
        raise Violation('mirror did not keep a version', top)
    if not {item for item in before.items() if item[0].endswith(SAVED)} <= after.items():
        raise Violation("mirror removed the user's copy", top)
    if '--adopt' in options and not set(visible(before).values()) <= set(visible(after).values()):
        raise Violation('--adopt removed a file', top)
    for path in lost & probable_losses(world, top) & set(before):
        if '--adopt' not in options and before[path] not in visible(after).values():
            raise Violation('mirror did not freeze the copy of a probable loss', path)
    if result.returncode != 0:
        failed = {os.path.relpath(entry['path'], world.path(top)) for entry in report['failed']}
        is_partial = report['frozen'] or failed and 'hold' not in report
        for path, data in visible(before).items():
            if '--adopt' not in options and (path in failed or not is_partial) and after.get(path) != data:
                raise Violation('an incomplete mirror run deleted or replaced a file', path)
        return
    files = {path[len(top) + 1:]: file for path, file in world.model.files.items() if is_within(path, top)}
    has_writers = any(file.writers for file in files.values())
    if report['busy'] and not has_writers:
        raise Violation('mirror skipped a file that nobody writes', report['busy'])
    for path, file in files.items():
        if not file.writers and after.get(path) != file.data and not (report['busy'] and path in before):
            raise Violation('a complete mirror run has no copy of a file', path)
    unexplained = set(visible(after)) - set(files)
    if not has_writers and len(unexplained) > len(report['foreign']):
        raise Violation('a complete mirror run left a deleted file', unexplained)
    for path in world.model.permissions:
        if is_within(path, top) and not has_writers:
            world.check_copied_permissions(path, directory + (path[len(top):] or f'/{STATE}/top'))


def kill_mirror(world, dice):
    top, directory = some_mirror(world, dice)
    before = contents(directory)
    world.machine.interrupt(['mirror', '--plain', '--keep=3650d', '--overdue=never', world.path(top), directory],
                            dice.pick(KILL_AFTER_S))
    world.say(top)
    if not set(before.values()) <= set(contents(directory).values()):
        raise Violation('a killed mirror run did not keep a version', top)


def change_mirror(world, dice):
    """The user copies, links, moves or deletes a file in the mirror."""
    _, directory = some_mirror(world, dice)
    path = dice.pick(f'{directory}/{path}' for path in sorted(visible(contents(directory))))
    command = dice.pick(('cp -a', 'ln', 'mv', 'rm'))
    require(not os.path.exists(path + SAVED))
    world.say(f'{command} {path}')
    subprocess.run([*command.split(), path, *([] if command == 'rm' else [path + SAVED])], check=True)


@contextlib.contextmanager
def second_library(world, name):
    mount = empty_directory(world, name)
    world.machine.command('--data', empty_directory(world, name + '-data'), mount)
    try:
        yield mount
    finally:
        world.machine.command('umount', mount)
        shutil.rmtree(mount + '-data')


def library_contents(mount):
    return {path: data for path, data in contents(mount).items() if not is_within(path, 'inbox')}


def check_restore(world, dice, mirror, top):
    before = library_contents(mirror)
    with second_library(world, 'restored') as mount:
        library = f'{mount}/{top}'
        os.mkdir(library)
        if world.machine.execute('mirror', '--restore', library, mirror).returncode != 1:
            raise Violation('--restore accepted swapped operands', mirror)
        world.machine.interrupt(['mirror', '--restore', mirror, library], dice.pick(KILL_AFTER_S))
        for _ in range(2):
            world.machine.command('mirror', '--restore', mirror, library)
        if library_contents(mirror) != before:
            raise Violation('--restore changed the mirror', mirror)
        world.machine.command('mirror', library, mirror)
        restored, after = library_contents(library), library_contents(mirror)
    owed = {data for path, data in before.items() if not is_within(path, STATE + '/kept')}
    if not owed <= set(restored.values()) or not set(visible(before)) <= set(restored):
        raise Violation('--restore missed a file', sorted(before))
    if restored != visible(after) or not set(before.values()) <= set(after.values()):
        raise Violation('--restore did not continue the mirror', (sorted(restored), sorted(after)))


def restore_mirror(world, dice):
    """It restores a clone of a mirror on a disk, so that the original stays with its source."""
    top, directory = some_mirror(world, dice)
    require(os.path.exists(f'{directory}/{STATE}/paths'))
    clone = empty_directory(world, 'clone')
    subprocess.run(['cp', '-aT', directory, clone], check=True)
    world.say(directory)
    check_restore(world, dice, clone, top)


def restore_second_library(world, dice):
    top, _ = some_mirror(world, dice)
    with second_library(world, 'offsite') as offsite:
        result = world.machine.execute('mirror', '--plain', '--new', '--overdue=never', world.path(top), offsite)
        world.say(f'{top}: {result.stdout.strip()}')
        if os.path.exists(f'{offsite}/{STATE}/paths'):
            check_restore(world, dice, offsite, top)
        world.machine.execute('mirror', '--forget', world.path(top), offsite)
