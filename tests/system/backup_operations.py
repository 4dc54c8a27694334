"""`mirror` of chosen folders, and to a bucket. Each operation gives it wrong operands, kills a run, and runs it twice.

A wrong operand changes no copy, and no run loses a version. A complete run has every file of its folders, and leaves
nothing for the next one to do. Without consent, the copies of a folder that is left out stay.
"""
import json
import os

from bucket import Bucket
from copy_operations import content
from machine import Violation
from mirror_operations import KILL_AFTER_S, STATE, contents, library_contents, second_library, visible
from model import TOPS, is_within
from world import require

URL = 's3://films/backup'
KILL_BUCKET_AFTER_S = (0.05, 0.2, 0.4, 0.7, 1.0)  # A run first mounts the library in the bucket.
KILL_HEAL_AFTER_S = (0.3, 0.5, 0.7, 0.9, 1.1, 1.3, 1.6)  # It may recover and mount twice.
LOST_SHARES = (0.1, 0.3, 1.0)
PLAIN_BYTES = 32  # Content of this length is not in the bucket by chance.


def require_folders(world):
    require(not world.was_metadata_full and not world.writers)
    require(all(os.path.isdir(world.path(top)) for top in TOPS))


def files_of(world, tops):
    return {path: data for path, data in world.model.contents().items() if any(is_within(path, top) for top in tops)}


def expect_refusals(world, look, *wrong_commands):
    before = look()
    for words in wrong_commands:
        if world.machine.execute('mirror', *words).returncode not in (1, 2):
            raise Violation('mirror accepted a wrong operand', words)
        if look() != before:
            raise Violation('a refused mirror run changed its destination', words)


def run_twice(world, words):
    """Return the report of the first run, or None if a hold or an alarm has kept it from completing."""
    def run(*options):
        result = world.machine.execute('mirror', '--json', '--overdue=never', *options, *words)
        world.say(f'{" ".join(result.stdout.split())} {result.stderr.strip()}')
        return result, json.loads(result.stdout or '{}')
    result, report = run()
    if result.returncode != 0 and '--adopt' in result.stderr:  # after a recovery of the library
        result, report = run('--adopt')
    if report.get('damaged'):
        raise Violation('mirror had accepted a wrong copy', report['damaged'])
    if result.returncode != 0:
        if 'hold' not in report and world.machine.status()['state'] == 'ok':
            raise Violation('a mirror run failed without a reason', result.stdout + result.stderr)
        return None
    result, again = run()
    if result.returncode == 0 and again['copied'] + again['renamed'] + again['removed'] > 0:
        raise Violation('a complete mirror run left work for the next', again)
    return report


def mirror_chosen_folders(world, dice):
    require_folders(world)
    directory = f'{world.machine.directory}/outside/mirror-folders'
    os.makedirs(directory, exist_ok=True)
    # A mirror that begins with one folder has its content at the top, so this one begins with both.
    has_run = os.path.exists(f'{directory}/{STATE}/paths')
    tops = [dice.pick(TOPS)] if has_run and dice.chance(0.5) else TOPS
    consents = dice.chance(0.3)
    options, folders = ['--plain', '--keep=3650d'], [world.path(top) for top in tops]
    words = [*options, *['--yes'] * consents, *folders, directory]
    world.say(' '.join(words))
    before = contents(directory)
    expect_refusals(world, lambda: contents(directory),
                    [*options, directory, *folders],
                    [*options, *folders, world.path('missing'), directory],
                    [*options, *folders, world.machine.mount, directory],
                    [*options, *folders, folders[0], directory])
    world.machine.interrupt(['mirror', '--overdue=never', *words], dice.pick(KILL_AFTER_S))
    report = run_twice(world, words)
    after = contents(directory)
    if not set(before.values()) <= set(after.values()):
        raise Violation('mirror did not keep a version', tops)
    left_out = {path: data for path, data in visible(before).items() if not any(is_within(path, top) for top in tops)}
    if not consents and not left_out.items() <= after.items():
        raise Violation('mirror removed the copies of a folder without consent', sorted(left_out))
    if report is None:
        return
    files = files_of(world, tops)
    if not files.items() <= after.items():
        raise Violation('a complete mirror run has no copy of a file', (sorted(files), sorted(after)))
    unexplained = set(visible(after)) - set(files) - set(() if consents else left_out)
    if len(unexplained) > len(report['foreign']):
        raise Violation('a complete mirror run left a deleted file', unexplained)


# ---- a bucket ----

def offsite_bucket(world):
    """Return the bucket, and the options that reach and open it."""
    machine = world.machine
    directory = machine.directory + '/offsite'
    if machine.offsite is None:
        os.mkdir(directory)
        machine.offsite = Bucket(directory, machine.environment)
        with open(os.open(directory + '/key', os.O_WRONLY | os.O_CREAT, 0o600), 'w') as key:
            key.write('the key of the backup')
    return machine.offsite, [*machine.offsite.words[1:], '--key-file', directory + '/key']


def objects(bucket):
    return {name: content(f'{bucket.path}/{name}') for name in os.listdir(bucket.path)}


def kill_halfway(world, dice, words, after_s=KILL_BUCKET_AFTER_S):
    """The library in the bucket is unmounted after the run is gone."""
    def is_its_mount(pid):
        return b'/run/vstack-mirror' in (content(f'/proc/{pid}/cmdline') or b'')
    world.machine.interrupt(['mirror', *words], dice.pick(after_s))
    others = world.machine.pids()
    if dice.chance(0.5):
        world.machine.kill([pid for pid in others if is_its_mount(pid)])
    world.machine.wait_for("a killed run's mount to exit", lambda: not any(map(is_its_mount, world.machine.pids())))


def check_restore_from_bucket(world, dice, url, access, files, foreign):
    with second_library(world, 'restored') as mount:
        expect_refusals(world, lambda: library_contents(mount),
                        ['--restore', mount, url, *access],
                        ['--restore', url + '-missing', mount, *access])
        kill_halfway(world, dice, ['--restore', url, mount, *access])
        for _ in range(2):
            world.machine.command('mirror', '--restore', url, mount, *access)
        restored = library_contents(mount)
    if not files.items() <= restored.items() or len(restored) > len(files) + foreign:
        raise Violation('the bucket does not restore the library', (sorted(files), sorted(restored)))


def heal_bucket(world, dice):
    """A new backup loses some of its objects, or all. Afterwards it restores without --force."""
    bucket, access = offsite_bucket(world)
    known = set(os.listdir(bucket.path))
    url = f'{URL}-healed-{sum(name.endswith("store.id") for name in known)}'
    folders = [world.path(top) for top in TOPS]
    words = [*folders, url, *access]
    if run_twice(world, words) is not None:
        share = dice.pick(LOST_SHARES)
        for name in sorted(set(os.listdir(bucket.path)) - known):
            if not name.endswith('store.id') and dice.chance(share):
                os.unlink(f'{bucket.path}/{name}')
        kill_halfway(world, dice, ['--adopt', *words], KILL_HEAL_AFTER_S)
        result = world.machine.execute('mirror', '--adopt', *words)
        world.say(f'after the loss of a share of {share}: {result.stdout.strip()} {result.stderr.strip()}')
        report = run_twice(world, words)
        if report is not None:
            check_restore_from_bucket(world, dice, url, access, files_of(world, TOPS), len(report['foreign']))
    world.machine.command('mirror', '--forget', folders[0], url)


def mirror_to_bucket(world, dice):
    require_folders(world)
    bucket, access = offsite_bucket(world)
    folders = [world.path(top) for top in TOPS]
    words = [*folders, URL, *access]
    expect_refusals(world, lambda: objects(bucket),
                    [URL, *folders, *access],
                    [*folders, world.path('missing'), URL, *access],
                    [*folders, 's3://missing/backup', *access])
    kill_halfway(world, dice, ['--overdue=never', *words])
    report = run_twice(world, words)
    files, stored = files_of(world, TOPS), b''.join(objects(bucket).values())
    for path, data in files.items():
        if len(data) >= PLAIN_BYTES and any(data[:PLAIN_BYTES]) and data[:PLAIN_BYTES] in stored:
            raise Violation('the bucket has content in plain', path)
    if report is not None:
        check_restore_from_bucket(world, dice, URL, access, files, len(report['foreign']))
        if dice.chance(0.5):
            heal_bucket(world, dice)
