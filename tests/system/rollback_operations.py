"""Copies of the metadata that are put back later, emptied metadata, and off-site drills."""
import contextlib
import os
import shutil
import subprocess
import time

from disk import run
from disk_operations import plug_disks
from file_operations import PATHS, outside_file, some_bytes, with_parent, write
from machine import CommandFailed, Violation
from model import TOPS
from recovery_operations import return_to
from world import describe, require

REMEDY = 'vstackfs recover'
COPIES_MAX = 4


# ---- copies ----

def list_files(directories):
    paths = [f'{top}/{name}' for directory in directories for top, _, names in os.walk(directory) for name in names]
    return {path: os.stat(path).st_size for path in paths}


def try_copy(directories, target):
    """Return whether the copy is atomic. A stopped thread first finishes its system call."""
    shutil.rmtree(target, ignore_errors=True)
    with contextlib.suppress(FileNotFoundError, shutil.Error):
        before = list_files(directories)
        for number, directory in enumerate(directories):
            shutil.copytree(directory, f'{target}/{number}', ignore=shutil.ignore_patterns('reserve.*'))
        return list_files(directories) == before
    return False


def take_copy(world, dice):
    machine = world.machine
    directories, target = list(machine.metadata_directories().values()), f'{machine.directory}/copy-{dice.random()}'
    with machine.paused():
        machine.wait_for('an atomic copy', lambda: try_copy(directories, target))
    world.metadata_copies.pop(target, None)
    world.metadata_copies[target] = directories
    if len(world.metadata_copies) > COPIES_MAX:
        oldest = next(iter(world.metadata_copies))
        del world.metadata_copies[oldest]
        shutil.rmtree(oldest)


def leave_restored_state(world, dice):
    """Until its first change, restored metadata may be older than the nodes, and supersedes no other metadata."""
    if world.model.before_restore is not None:
        write(world, dice)
        world.model.is_just_restored = False
        world.check()


def copy_metadata(world, dice):
    """As by a snapshot of the system disk. Open descriptors stay open."""
    leave_restored_state(world, dice)
    take_copy(world, dice)


def copy_metadata_unmounted(world, dice):
    leave_restored_state(world, dice)
    world.stop()
    take_copy(world, dice)
    world.start()


def copy_metadata_in_upload(world, dice):
    """The upload is complete afterwards."""
    require(not world.was_metadata_full)
    leave_restored_state(world, dice)
    path, data = dice.pick(path for path in PATHS if path not in world.model.files), some_bytes(world, dice)
    command = ['cp', outside_file(world, 'new', data), with_parent(world, path)]
    file = world.model.write(path, data)
    world.say(f'{path}: {len(data)} bytes')
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as copy:
        time.sleep(dice.uniform(0, 0.02))
        take_copy(world, dice)
        errors = copy.communicate()[1]
    if copy.returncode != 0:
        raise CommandFailed(errors)
    file.durable = data


# ---- other metadata in place of the current one ----

def stop_with_all_disks(world):
    """The fence needs a node with the newer changes."""
    world.close_all()
    world.machine.system.free()
    plug_disks(world)
    world.check()
    world.stop_for_salvage()


def current_place(machine, number):
    return f'{machine.system.path}/current-{number}'


def move_current_away(machine):
    for number, directory in enumerate(machine.metadata_directories().values()):
        shutil.rmtree(current_place(machine, number), ignore_errors=True)
        os.rename(directory, current_place(machine, number))


def move_current_back(machine):
    for number, directory in enumerate(machine.metadata_directories().values()):
        shutil.rmtree(directory, ignore_errors=True)
        os.rename(current_place(machine, number), directory)
    run('sync', '--file-system', machine.system.path)


def check_fragments(machine, before, kind, may_repair=False):
    """A repair adds fragments, but only to chunks that exist."""
    after, chunks = machine.fragments(), {chunk for _, chunk, _ in before}
    changed = [key for key in before if after.get(key) != before[key]]
    added = [key for key in after if key not in before and not (may_repair and key[1] in chunks)]
    if changed or added:
        raise Violation(kind, f'{len(changed)} fragments were deleted or changed {changed[:3]}, '
                              f'and {len(added)} were added {added[:3]}')


def probe(machine):
    """Return 'accepted' if a change works, 'refused' if status names the remedy, and otherwise None."""
    try:
        os.setxattr(machine.mount, 'user.probe', b'')
        return 'accepted'
    except OSError:
        return 'refused' if REMEDY in machine.execute('status', '--mount', machine.mount).stdout else None


def is_accepted(world, dice, fragments):
    """Try to mount. If the metadata is refused, the library is stopped afterwards, and its nodes are unchanged."""
    machine = world.machine
    result = machine.try_start(dice.chance(0.5))
    if result.returncode != 0:
        world.say(result.stderr.strip())
        if REMEDY not in result.stderr:
            raise Violation('a refusal does not name the remedy', result.stderr)
    elif machine.wait_for('a change to work or to be refused', lambda: probe(machine)) == 'accepted':
        world.say('accepted')
        return True
    elif not machine.is_cluster:
        raise Violation('refused metadata was mounted', machine.status()['advice'])
    if machine.is_cluster:
        machine.execute('up', '--dir', machine.data, '--degraded')
        time.sleep(dice.choice((0, 0, 3)))  # The leader works on the nodes without a mount, too.
        machine.stop()
    check_fragments(machine, fragments, 'refused metadata changed the nodes')
    return False


def recover(world, dice, fragments):
    """Return whether the library is mounted afterwards."""
    machine, way = world.machine, dice.choice(('once', 'twice', 'killed', 'mistyped'))
    command = machine.recover_command()
    world.say(f'recover: {way}')
    if way == 'killed':
        machine.interrupt(command, dice.uniform(0, 0.4))
        if dice.chance(0.5) and is_accepted(world, dice, fragments):
            return True
    elif way == 'mistyped':
        wrong = dice.choice((['--disk', machine.mount], ['--disk', machine.data + '/none'], [machine.mount]))
        world.say(machine.execute(*command, *wrong).stderr.strip())
    for _ in range(2 if way == 'twice' else 1):
        result = machine.execute(*command)
        world.say(result.stdout.strip().replace('\n', '\n      '))
        if result.returncode != 0:
            raise Violation('recover failed', result.stdout + result.stderr)
    if machine.is_cluster:
        machine.stop()
    check_fragments(machine, fragments, 'recover changed the nodes')
    return False


def replace_metadata(world, dice, fill):
    """Other metadata is refused, or loses nothing. After a refusal, each remedy brings back the whole library."""
    machine, model = world.machine, world.model
    leave_restored_state(world, dice)
    stop_with_all_disks(world)
    state, fragments = model.moment(machine.now(), machine.day, True), machine.fragments()
    # After a restore, a salvage also brings back the files of the earlier history.
    uses_recover = dice.chance(0.7) and model.before_restore is None
    move_current_away(machine)
    for number, directory in enumerate(machine.metadata_directories().values()):
        fill(number, directory)
    run('sync', '--file-system', machine.system.path)
    tries_mount = not uses_recover or dice.chance(0.8)
    if tries_mount and is_accepted(world, dice, fragments):
        machine.start_remaining()
        return world.expect('old metadata was accepted', state.contents)
    if not uses_recover:
        world.say('the current metadata is put back')
        move_current_back(machine)
        return world.start()
    if recover(world, dice, fragments):
        machine.start_remaining()
    else:
        machine.start_salvaged()
    world.has_single_parity |= model.was_restored
    return_to(world, 'recover did not bring back the newest state', state,
              lambda path, data: path not in state.contents and data in model.known - model.seen)


def put_back_metadata(world, dice):
    directories = list(world.machine.metadata_directories().values())
    copies = [path for path, sources in world.metadata_copies.items() if sources == directories]
    path = dice.pick(copies, key=os.path.basename)
    world.say(f'copy {list(world.metadata_copies).index(path) + 1} of {len(world.metadata_copies)}')
    replace_metadata(world, dice, lambda number, directory: shutil.copytree(f'{path}/{number}', directory))


def empty_metadata(world, dice):
    is_removed = dice.chance(0.5)
    replace_metadata(world, dice, lambda number, directory: is_removed or os.mkdir(directory, 0o700))


# ---- drills ----

@contextlib.contextmanager
def other_metadata(machine):
    """An embedded drill has its own data directory. That of a cluster also describes the nodes, so it stays."""
    original = machine.data
    if machine.is_cluster:
        move_current_away(machine)
        yield
        move_current_back(machine)
        return
    machine.data = machine.system.path + '/drill'
    os.mkdir(machine.data)
    yield
    machine.check_logs()
    shutil.rmtree(machine.data)
    machine.data = original


def drill(world, dice):
    """Other metadata is rebuilt, mounted and read. That changes nothing, and the original still mounts."""
    machine, model = world.machine, world.model
    backup = dice.pick(model.backups, key=lambda path: path.rsplit('-')[-1]) if model.backups else None
    uses_backup = dice.chance(0.5) and backup is not None
    require(uses_backup or model.before_restore is None)
    world.say('restore' if uses_backup else 'salvage')
    stop_with_all_disks(world)
    fragments, expected = machine.fragments(), model.backups[backup].contents if uses_backup else model.contents()
    with other_metadata(machine):
        if uses_backup:
            machine.restore(backup)
        elif loss := machine.salvage():
            raise Violation('salvage reported a loss', loss)
        machine.start_salvaged()
        seen = world.despite_timeouts(lambda: world.scan(TOPS))
        time.sleep(dice.choice((0, 0, 8)))  # for the background jobs of the mount
        machine.stop()
    for path, data in expected.items():
        if (found := seen.get(path, (0, None))[1]) != data:
            raise Violation('a drill reads other content', f'{path} has {describe(found)}, not {describe(data)}')
    check_fragments(machine, fragments, 'a drill changed the nodes', may_repair=True)
    try:
        world.start()
    except CommandFailed as error:
        raise Violation('the original does not mount after a drill', error) from None
    if machine.wait_for('a change to work or to be refused', lambda: probe(machine)) == 'refused':
        raise Violation('the original is refused after a drill', machine.status()['advice'])
