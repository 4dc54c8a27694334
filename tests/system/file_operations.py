"""What programs do with files. An operation changes the model first, so that a failure leaves the intended state."""
import os
import shutil
import subprocess
import time

from descriptor import Descriptor, write_all
from machine import CommandFailed, Violation
from model import CARDS, TOPS, File, Version, is_within
from permissions import read_permissions
from world import require

FOLDERS = ('a/x', 'a/y', 'b/x', 'b/y')
PATHS = [f'{folder}/{name}' for folder in (*TOPS, 'a/x', 'b/y') for name in ('1.mkv', '2.ts')]
CARD_NAMES = ('0001.mkv', '0001.jpg', '0002.ts')
DESCRIPTORS_MAX = 3
PIECES = 12
REPACK_AFTER_S = 30


def some_bytes(world, dice, offset=0):
    """Mostly one chunk; also content that stays in the metadata, and two chunks."""
    size = dice.choices((300, 70_000, 4_200_000), (3, 12, 1))[0] + dice.randrange(50_000)
    return dice.randbytes(world.model.unused_size(offset + size) - offset)


def some_video(world, dice):
    """The sample, with other bytes in a frame, and padded by an EBML void element."""
    video = world.settings.video
    padding = world.model.unused_size(len(video) + 20 + dice.randrange(9000)) - len(video) - 3
    at = len(video) // 4
    return video[:at] + dice.randbytes(8) + video[at + 8:] + b'\xec' + (0x4000 | padding).to_bytes(2) + bytes(padding)


def some_content(world, dice, path):
    return some_video(world, dice) if path.endswith('.mkv') and dice.chance(0.7) else some_bytes(world, dice)


def cut_video(world, dice):
    original = some_video(world, dice)
    data = original[:world.model.unused_size(int(len(original) * dice.uniform(0.3, 0.9)))]
    world.model.cut_off[data] = original
    return data


def existing(world, dice):
    return dice.pick(world.model.files)


def committed(world, dice):
    """Return an existing path. A new file is synced first: nothing is promised about its names until then."""
    path = existing(world, dice)
    sync_if_new(world, world.model.files[path])
    return path


def sync_if_new(world, file):
    for descriptor in [descriptor for descriptor, other in world.writers.items() if other is file]:
        if file.durable is None:
            descriptor.call('fsync')
            file.durable = file.data


def with_parent(world, path):
    os.makedirs(os.path.dirname(world.path(path)), exist_ok=True)
    return world.path(path)


def outside_file(world, name, data):
    path = f'{world.machine.directory}/outside/{name}'
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, 'wb') as file:
        file.write(data)
    return path


def tool(*command):
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode != 0:
        raise CommandFailed(f'{" ".join(command)}: {result.stderr}')


def change(world, path, data, flags, action):
    target = with_parent(world, path)
    file = world.model.write(path, data)
    world.say(f'{path}: {len(data)} bytes')
    fd = os.open(target, os.O_WRONLY | flags, 0o644)
    try:
        action(fd)
    finally:
        os.close(fd)
    file.durable = data


def store(world, path, data):
    change(world, path, data, os.O_CREAT | os.O_TRUNC, lambda fd: write_all(fd, data))


# ---- content ----

def write(world, dice):
    path = dice.pick(PATHS)
    store(world, path, some_content(world, dice, path))


def overwrite(world, dice):
    path = existing(world, dice)
    store(world, path, some_content(world, dice, path))


def write_cut_video(world, dice):
    store(world, dice.pick(path for path in PATHS if path.endswith('.mkv')), cut_video(world, dice))


def append(world, dice):
    path = existing(world, dice)
    old = world.model.files[path].data
    more = some_bytes(world, dice, len(old))
    change(world, path, old + more, os.O_APPEND, lambda fd: write_all(fd, more))


def patch(world, dice):
    """Change bytes in the middle, and the size."""
    require(not world.was_metadata_full)  # What a failure leaves of two writes is not modelled.
    path = existing(world, dice)
    old = world.model.files[path].data
    size = world.model.unused_size(max(int(len(old) * dice.uniform(0.5, 1.2)), 100))
    at, middle = dice.randrange(size - 50), dice.randbytes(50)
    data = old[:size].ljust(size, b'\0')

    def edit(fd):
        os.ftruncate(fd, size)
        os.pwrite(fd, middle, at)
    change(world, path, data[:at] + middle + data[at + 50:], 0, edit)


def download(world, dice):
    """Write a new file in pieces, each with its own commit, so that it is repacked during later steps."""
    require(not world.was_metadata_full)  # What a failure leaves of several writes is not modelled.
    path = dice.pick(path for path in PATHS if path not in world.model.files)
    data = dice.randbytes(world.model.unused_size(PIECES * 80_000 + dice.randrange(50_000)))
    piece = -(-len(data) // PIECES)

    def write_pieces(fd):
        os.ftruncate(fd, len(data))
        for at in dice.sample(range(0, len(data), piece), PIECES):
            os.pwrite(fd, data[at:at + piece], at)
            os.fsync(fd)
    change(world, path, data, os.O_CREAT | os.O_EXCL, write_pieces)
    world.repack_due = time.monotonic() + REPACK_AFTER_S


def await_repack(world, dice):
    """Let the next step meet the repack of the last download, or its result."""
    require(world.repack_due > time.monotonic())
    time.sleep(max(0, world.repack_due - time.monotonic() + dice.choice((0, 0.01, 0.5))))


def rsync_with_backup(world, dice):
    path = committed(world, dice)
    require(not path.endswith('~') and world.model.files.get(path + '~') is not world.model.files[path])
    data = some_content(world, dice, path)
    world.say(f'{path}: {len(data)} bytes')
    world.model.link(path, path + '~')
    del world.model.files[path]
    file = world.model.write(path, data)
    if old := world.model.permissions.get(path):  # rsync gives a new file the old mode.
        parent = world.model.permissions[os.path.dirname(path)]
        world.model.expected_permissions[path] = parent.of_child(0o600).after_chmod(old.mode)
    tool('rsync', '--backup', outside_file(world, 'new', data), world.path(path))
    file.durable = data


# ---- names ----

def delete(world, dice):
    path = committed(world, dice)
    world.say(path)
    world.model.remove(path)
    os.unlink(world.path(path))


def rename(world, dice):
    source, target = committed(world, dice), dice.pick(PATHS)
    require(world.model.files.get(target) is not world.model.files[source])
    sync_if_new(world, world.model.files.get(target))
    world.say(f'{source} to {target}')
    with_parent(world, target)
    world.model.link(source, target)
    del world.model.files[source]
    os.rename(world.path(source), world.path(target))


def link(world, dice):
    source, target = committed(world, dice), dice.pick(path for path in PATHS if path not in world.model.files)
    world.say(f'{source} as {target}')
    with_parent(world, target)
    world.model.link(source, target)
    os.link(world.path(source), world.path(target))


def some_folder(world, dice):
    folder = dice.pick(folder for folder in FOLDERS if any(is_within(path, folder) for path in world.model.files))
    paths = [path for path in world.model.files if is_within(path, folder)]
    for path in paths:
        sync_if_new(world, world.model.files[path])
    return folder, paths


def delete_folder(world, dice):
    folder, paths = some_folder(world, dice)
    world.say(folder)
    for path in paths:
        world.model.remove(path)
    shutil.rmtree(world.path(folder))


def rename_folder(world, dice):
    source, paths = some_folder(world, dice)
    target = dice.pick(folder for folder in FOLDERS if not os.path.exists(world.path(folder)))
    world.say(f'{source} to {target}')
    with_parent(world, target)
    for path in paths:
        world.model.link(path, target + path[len(source):])
        del world.model.files[path]
    world.model.deleted = {path: file for path, file in world.model.deleted.items()
                           if not is_within(path, source) and not is_within(path, target)}
    for moment in world.model.moments:  # Undo follows a folder, also with the files that it no longer has.
        moment.tops_are_separate &= source[0] == target[0]
    os.rename(world.path(source), world.path(target))


# ---- descriptors that stay open ----

def open_reader(world, dice):
    require(len(world.readers) < DESCRIPTORS_MAX)
    path = committed(world, dice)
    world.say(path)
    world.readers[Descriptor(world.path(path), os.O_RDONLY)] = world.model.files[path]


def open_writer(world, dice):
    """Start a recording, in a new file, at the end of an old one, or over it."""
    require(len(world.writers) < DESCRIPTORS_MAX)
    path = existing(world, dice) if dice.chance(0.5) else dice.pick(PATHS)
    truncates = dice.chance(0.3)
    world.say(f'{path}{", truncated" if truncates else ""}')
    target = with_parent(world, path)
    file = world.model.files.setdefault(path, File())
    if not file.writers:
        file.before_open = file.data
    if truncates:
        file.data = b''
    descriptor = Descriptor(target, os.O_WRONLY | os.O_CREAT | os.O_APPEND | (os.O_TRUNC if truncates else 0))
    file.ino, file.writers = descriptor.ino, file.writers + 1
    world.writers[descriptor] = file
    record_to(world, dice, descriptor)


def some_descriptor(world, dice, descriptors):
    return dice.pick(descriptors, key=lambda descriptor: list(descriptors).index(descriptor))


def record_to(world, dice, descriptor):
    file = world.writers[descriptor]
    more, syncs = some_bytes(world, dice, len(file.data)), dice.chance(0.5)
    file.data += more
    world.model.known.add(file.data)
    world.say(f'{world.model.names_of(file)}: {len(file.data)} bytes{", synced" if syncs else ""}')
    descriptor.call('write', more)
    if syncs:
        descriptor.call('fsync')
        file.durable = file.data


def record(world, dice):
    record_to(world, dice, some_descriptor(world, dice, world.writers))


def close(world, dice):
    descriptors = {**world.writers, **world.readers}
    descriptor = some_descriptor(world, dice, descriptors)
    world.say(world.model.names_of(descriptors[descriptor]))
    world.close(descriptor)


# ---- the inbox ----

def inbox_copy(world, dice):
    """Bring in a memory card. Cameras use the same names on each, and a flat battery cuts a clip short."""
    card, inbox = world.machine.directory + '/outside/card', world.path(f'inbox/{CARDS}/')
    shutil.rmtree(card, ignore_errors=True)
    contents = {name: cut_video(world, dice) if name.endswith('.mkv') and dice.chance(0.4)
                else some_content(world, dice, name) for name in dice.sample(CARD_NAMES, dice.randint(1, 2))}
    files = [outside_file(world, f'card/{name}', data) for name, data in contents.items()]
    commands = {'cp': ('cp', *files, inbox), 'mv': ('mv', *files, inbox), 'rsync': ('rsync', '-a', *files, inbox),
                'tar': ('tar', '-C', inbox, '-xf', card + '.tar')}
    program = dice.pick(commands)
    world.say(f'{program}: { {name: len(data) for name, data in contents.items()} }')
    world.model.known.update(contents.values())
    tool('tar', '-C', card, '-cf', card + '.tar', *contents)
    os.makedirs(inbox, exist_ok=True)
    tool(*commands[program])
    for name, data in contents.items():
        world.model.owed[data] = Version(f'inbox/{CARDS}/{name}', world.machine.day)


def inbox_publish(world, dice):
    path = dice.pick(path for path in world.loose if path.startswith('inbox/'))
    world.say(path)
    world.machine.accepts('inbox', 'publish', path.removeprefix('inbox/'))  # It may have left by itself.


def file_away(world, dice):
    """Move a published file into the modelled part of the library."""
    source, target = dice.pick(path for path in world.loose if is_within(path, CARDS)), dice.pick(PATHS)
    sync_if_new(world, world.model.files.get(target))
    world.say(f'{source} to {target}')
    with_parent(world, target)
    world.model.files[target] = File(world.loose[source], world.loose[source])
    world.model.expected_permissions[target] = read_permissions(world.path(source))
    for moment in world.model.moments:
        moment.vacated_names.add(source)
    os.rename(world.path(source), world.path(target))


def delete_original(world, dice):
    """Promise 3 for `safe`: if it says yes, the library must have all of the original."""
    contents = world.model.contents() | {path: data for path, data in world.loose.items() if is_within(path, CARDS)}
    doubtful = [path for path, data in contents.items() if data in world.model.cut_off]
    path = dice.pick(doubtful if doubtful and dice.chance(0.5) else contents)
    asked = dice.pick((path, path, os.path.dirname(path)))
    world.say(asked)
    if world.machine.execute('safe', world.path(asked)).returncode not in (0, 3):  # 3: no fault was found
        return
    for path, data in contents.items():
        if is_within(path, asked) and data in world.model.cut_off:
            raise Violation('safe said yes for a cut-off video', path)
        if is_within(path, asked) and path in world.model.files and world.model.files[path].is_dirty():
            raise Violation('safe said yes for a file that is not durable', path)


def compare_original(world, dice):
    """Promise 3 for `safe --original`: a single different bit makes it say no."""
    path = existing(world, dice)
    data = world.model.files[path].data
    require(data)
    at = dice.randrange(len(data))
    other = dice.choice((data[:at] + bytes([data[at] ^ 1]) + data[at + 1:], data + b'\0'))
    world.say(path)
    if world.machine.execute('safe', world.path(path), '--original', outside_file(world, 'new', other)).returncode == 0:
        raise Violation('safe said yes for another original', path)
