"""`mirror`. A complete run leaves an equal copy, any other run takes nothing away, and old content is always kept."""
import json
import os

from copy_operations import content
from machine import Violation
from model import TOPS, is_within
from world import require

STATE = '.vstackfs-mirror'


def contents(directory):
    return {os.path.relpath(f'{parent}/{name}', directory): content(f'{parent}/{name}')
            for parent, _, names in os.walk(directory) for name in names}


def visible(files):
    return {path: data for path, data in files.items() if not is_within(path, STATE)}


def mirror_folder(world, dice):
    require(not world.was_metadata_full)
    top = dice.pick(top for top in TOPS if os.path.isdir(world.path(top)))
    directory = f'{world.machine.directory}/outside/mirror-{top}'
    os.makedirs(directory, exist_ok=True)
    before = contents(directory)
    # A restore, or a new directory of this name, needs --adopt.
    options = [option for option in ('--verify', '--adopt') if dice.chance(0.5)]
    result = world.machine.execute('mirror', '--json', '--keep=3650d', '--overdue=never', *options,
                                   world.path(top), directory)
    report, after = json.loads(result.stdout), contents(directory)
    world.say(f'{top} {" ".join(options)}: {" ".join(result.stdout.split())} {result.stderr.strip()}')
    if report['damaged']:
        raise Violation('mirror had accepted a wrong copy', report['damaged'])
    if not set(before.values()) <= set(after.values()):
        raise Violation('mirror did not keep a version', top)
    if result.returncode != 0:
        if not visible(before).items() <= after.items():
            raise Violation('an incomplete mirror run deleted or replaced a file', top)
        return
    files = {path[len(top) + 1:]: file for path, file in world.model.files.items() if is_within(path, top)}
    has_writers = any(file.writers for file in files.values())
    if report['busy'] and not has_writers:
        raise Violation('mirror skipped a file that nobody writes', report['busy'])
    for path, file in files.items():
        if not file.writers and after.get(path) != file.data and not (report['busy'] and path in before):
            raise Violation('a complete mirror run has no copy of a file', path)
    if not has_writers and set(visible(after)) != set(files):
        raise Violation('a complete mirror run left a deleted file', set(visible(after)) - set(files))
    for path in world.model.permissions:
        if is_within(path, top) and not has_writers:
            world.check_copied_permissions(path, directory + path[len(top):])
