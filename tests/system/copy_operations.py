"""`import` and `export`. Either may refuse, but a file is always on one side, and success means that it has arrived."""
import os
import shutil

from file_operations import PATHS, outside_file, some_content, some_folder, with_parent
from machine import Violation
from permissions import ACCESS, read_permissions, some_acl, write_acl
from world import require


def empty_directory(world, name):
    path = f'{world.machine.directory}/outside/{name}'
    shutil.rmtree(path, ignore_errors=True)
    os.makedirs(path)
    return path


def content(path):
    if not os.path.exists(path):
        return None
    with open(path, 'rb') as file:
        return file.read()


def import_file(world, dice):
    require(not world.was_metadata_full)  # The temporary file that a failure leaves is not modelled.
    path = dice.pick(path for path in PATHS if path not in world.model.files)
    data, directory = some_content(world, dice, path), empty_directory(world, 'import')
    source = outside_file(world, f'import/{os.path.basename(path)}', data)
    if world.has_acls and dice.chance(0.5):
        write_acl(source, ACCESS, some_acl(dice))
    world.model.expected_permissions[path] = read_permissions(source)
    world.model.known.add(data)
    result = world.machine.execute('import', '--move', directory, os.path.dirname(with_parent(world, path)))
    world.say(f'{path}: {len(data)} bytes: {result.stdout.strip()}')
    if result.returncode == 0 and os.path.exists(source):
        raise Violation('import --move succeeded, and left its source', path)
    if content(source) != data or os.path.exists(world.path(path)):
        world.model.write(path, data).durable = data


def export_folder(world, dice):
    require(not world.was_metadata_full)
    folder, paths = some_folder(world, dice)
    directory, moves = empty_directory(world, 'export'), dice.chance(0.5)
    result = world.machine.execute('export', *(['--move', '--yes'] if moves else []), world.path(folder), directory)
    world.say(f'{folder}: {result.stdout.strip()}')
    for path in paths:
        file, is_gone = world.model.files[path], not os.path.exists(world.path(path))
        if (is_gone or result.returncode == 0) and content(directory + path[len(folder):]) != file.data:
            raise Violation('export has no copy of a file', path)
        if is_gone or result.returncode == 0:
            world.check_copied_permissions(path, directory + path[len(folder):])
        if is_gone and (not moves or file.writers):
            raise Violation('export deleted a file that had to stay', path)
        if is_gone:
            del world.model.files[path]
    if moves:  # It bypasses the trash.
        world.model.purge(world.in_library())
