#!/usr/bin/env python3
"""The model test of the whole system: random operations and faults on real mounts, compared with a model.

Needs root. See docs/TESTING.md.
"""
# It drives real mounts with the default settings and timeouts: an embedded one, and a local cluster with two mounts.
# Each disk is a loop device, with ext4 and XFS in turn. A seed selects 60 steps: file operations, changes of modes and
# ACLs, descriptors that stay open, the inbox, `import`, `export` and `mirror`, administration commands, recovery
# commands and faults. A power cut shuts all file systems down without flushing them. Days pass by a shift of the wall
# clock and the running time. After each step the library and the trash are compared with a model.
#
# The promises, and how each is checked. Only some seeds have the groups that are named.
# - Acknowledged content reads back. Every file and open descriptor is read.
# - Every acknowledged version is in the library or in the trash, unless a documented rule removed it. `trash ls` must
#   list it. `trash restore` and `undo` must give the earlier content. If the model predicts that a former name is
#   taken, `undo` may report that, and must be exact after the remedy.
# - Content that has been below a directory with the policy `hold` stays until it is released. It must survive `trash
#   empty`, expiry and exports, also after moves to other folders. (`--groups holds`)
# - A snapshot shows the library as it was. Each step compares the snapshot of an earlier step with the model.
#   Files that were open then must stay the same in it.
# - A mirror keeps every version and whatever its user puts into it, and `mirror --restore` brings back all that it has
#   made, from a disk or a second library. Runs and restores are killed, and DEST is changed. Mirrors of chosen folders
#   and to a bucket also get wrong operands, and run twice. The bucket alone must restore the library, and has nothing
#   in plain. (`--groups mirrors`)
# - `undo --damaged` reverts only the files with an alarm, and a mirror repairs a library that has lost three disks. A
#   fixed sequence gives each command a wrong operand, kills it, and runs it twice.
# - The usage of a folder with a limit is the sum that find computes, and writes stop exactly there.
#   (`--groups limits`)
# - A repack changes nothing that a program can see. Files are written in pieces, and other steps meet their repack.
#   (`--groups downloads`)
# - Modes and ACLs are inherited as acl(5) describes, and survive the trash, snapshots, recovery, `import`, `export` and
#   `mirror`. Each step compares them with the model. (`--groups acls`)
# - What `safe`, `node remove`, `node replace` and `gc` allow to be deleted is not needed. The test deletes it, and
#   reads with a new worker.
# - The fault tolerance that `status` states is real. On a copy of all disks, that many are removed. The library must be
#   readable, and salvage must recover it.
# - Old or empty metadata never harms the nodes. The metadata is copied while mounted, in an upload or unmounted, and
#   put back later, or it is emptied. If it mounts, nothing may be missing. A refusal must name `vstackfs recover` and
#   leave every fragment as it was. `recover` (also repeated, killed or mistyped), or the current metadata, must then
#   give the whole library. (`--groups rollback`)
# - `recover` merges histories whatever their clocks. After a rollback, two histories write the same names under random
#   clocks, each with its own disks or after `--keep`. `recover`, also repeated, killed or without the metadata, must
#   give every file of both. (`--groups forks`)
# - The disks can be read without V-Stack. After each run without a bucket, `vstack-extract` must give the tree of the
#   mount, with as many disks missing as `status` tolerates. Files that the inbox may still move are not compared.
# - Sound metadata is never refused. It must mount and accept changes after every fault, and after a drill with restored
#   or salvaged metadata.
# - What `status` promises happens. An announced repair must finish. When the faults end, the state must return to `ok`.
#
# `--variants` selects other libraries: `encrypted`, `bucket` (beside the disks), `only-bucket`, `btrfs` (for all nodes)
# and `small-files` (which go to the nodes). The bucket is in `tests/support/s3_server.py`, and has no faults.
#
# An error is accepted only as documented: `ENOSPC` on a full metadata disk, `EIO` for unsynced data after a crash, and
# timeouts in a cluster. The affected files must then be in their old state, or on the way to the new one. The test does
# not model owners, times, other extended attributes, symbolic links, key changes or several machines. It runs as root,
# so it checks which ACLs are stored, not whom they admit.
import argparse
import collections
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time

import operations
from disk_operations import REPAIR_AFTER_S, read_cold, repair
from extraction import check_extraction
from machine import VARIANTS, Cluster, CommandFailed, Embedded, Violation
from model import TOPS
from permissions import UMASK
from shortening import shorten
from world import Dice, NotNow, World

HERE = os.path.dirname(os.path.abspath(__file__))
MODES = {'embedded': Embedded, 'cluster': Cluster}
LOG_LINES = 25
performed = collections.Counter()
failures = []


def perform(world, function, seed):
    """Return whether the operation applied. A step that hangs is ended by killing the product."""
    def end_hang():
        has_hung.set()
        world.machine.kill_all()
    has_hung, before = threading.Event(), world.model.contents()
    watchdog = threading.Timer(4 * world.settings.patience + 2 * REPAIR_AFTER_S, end_hang)
    watchdog.start()
    try:
        try:
            function(world, Dice(seed))
        except NotNow:
            return False
        except (OSError, CommandFailed) as error:
            if has_hung.is_set():
                raise
            world.recover_from(error, before)
        world.model.is_just_restored &= function.__name__ in ('backup', 'restore')
        world.check()
        return True
    except (OSError, CommandFailed) as error:
        raise Violation('the library does not work', error) from None
    finally:
        watchdog.cancel()
        if has_hung.is_set():
            raise Violation('an operation hangs', function.__name__)


def finish(world, dice):
    world.close_all()
    repair(world, dice)
    read_cold(world)
    operations.files.write(world, dice)
    world.machine.check_logs()


def run(settings, mode, steps):
    """Return (violation or None, the steps that were performed, the ends of the logs)."""
    machine = MODES[mode](f'{settings.directory}/{mode}', settings)
    world, done = World(machine, settings, any(name in operations.ACL_NAMES for name, _ in steps)), []
    try:
        machine.create()
        for top in TOPS:  # The nodes hold no metadata snapshot of an unused library.
            os.mkdir(world.path(top))
        world.check()
        for name, seed in steps:
            settings.trace(f'  {name}:{seed}')
            done.append((name, seed))
            if perform(world, operations.BY_NAME[name], seed):
                performed[name] += 1
            else:
                world.say('does not apply')
        settings.trace('  the faults end')
        perform(world, finish, 0)
        check_extraction(world)
        return None, done, ''
    except Violation as violation:
        logs = ''.join(f'---- {path}\n' + ''.join(text.splitlines(True)[-LOG_LINES:]) for path, text in machine.logs())
        if settings.on_failure:
            subprocess.run(settings.on_failure, shell=True, cwd=machine.directory, env=machine.environment)
        return violation, done, logs
    finally:
        for timer in world.timers:
            timer.cancel()
            timer.join()
        machine.kill_all()
        world.abandon_all()
        machine.destroy()


def test(settings, mode, title, steps):
    """Return whether the steps keep all promises."""
    def run_traced(steps):
        lines = []
        settings.trace = print if settings.verbose else lines.append
        return *run(settings, mode, steps), lines

    def try_steps(steps):
        nonlocal failure
        result = run_traced(steps)
        if result[0] is None or result[0].kind != failure[0].kind:
            return None
        failure = result
        return result[1]
    began = time.monotonic()
    failure = run_traced(steps)
    print(f'{title}, {mode}: {len(failure[1])} steps, {time.monotonic() - began:.0f} s: {failure[0] or "ok"}')
    if failure[0] is None:
        return True
    shorten(failure[1], try_steps, settings.shorten)
    violation, steps, logs, lines = failure
    failures.append(f'FAILED: {title}, {mode}: {violation}')
    print(logs, *lines, failures[-1], sep='\n')
    options = f' OPTIONS="--variants {",".join(settings.variants)}"' if settings.variants else ''
    print(f'replay: make soak MODE={mode}{options} STEPS="{" ".join(f"{name}:{seed}" for name, seed in steps)}"')
    return False


def seeds_of(settings):
    yield from settings.seeds
    deadline, seed = time.monotonic() + settings.seconds, settings.first_seed
    while time.monotonic() < deadline:
        yield seed
        seed += 1


def parse_arguments():
    def words(text):
        return text.replace(',', ' ').split()
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add('programs', type=os.path.realpath, help='the directory of vstackfs and the daemons')
    add('video', help='a small Matroska video')
    add('--directory', required=True, type=os.path.realpath, help='for the disks')
    add('--modes', type=words, default=list(MODES), help='embedded, cluster, or both in turn')
    add('--variants', type=words, default=[], help=f'of the library: {", ".join(VARIANTS)}')
    add('--seeds', type=lambda text: [int(word) for word in words(text)], default=[], help='run these seeds')
    add('--seconds', type=float, default=0, help='run new seeds for this long')
    add('--first-seed', type=int, default=random.randrange(10 ** 9), help='the first of the new seeds')
    add('--steps', type=words, default=[], help='replay these steps')
    add('--length', type=int, default=60, help='steps per seed')
    add('--groups', type=words, default=[], help=f'mix these into each seed: {", ".join(operations.GROUPS)}')
    add('--without', type=words, default=[], help='leave out these operations')
    add('--patience', type=float, default=120, help='seconds after which waiting is a failure')
    add('--shorten', type=float, default=120, help='seconds to spend on shortening a failure')
    add('--keep-going', action='store_true', help='continue with the next seed after a failure')
    add('--on-failure', help='a shell command to run in the directory of the disks, before the mount is killed')
    add('--verbose', action='store_true', help='print each step')
    settings = parser.parse_args()
    if unknown := set(settings.variants) - set(VARIANTS):
        parser.error(f'unknown variant: {unknown.pop()}')
    with open(settings.video, 'rb') as video:
        settings.video = video.read()
    return settings


def main():
    settings, is_ok = parse_arguments(), True
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    os.umask(UMASK)
    sys.stdout.reconfigure(line_buffering=True)
    with tempfile.NamedTemporaryFile(suffix='.so') as library:
        settings.clock_library = library.name
        subprocess.run(['gcc', '-std=gnu23', '-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library.name,
                        HERE + '/shifted_clock.c'], check=True)
        if settings.steps:
            steps = [(name, int(seed)) for name, seed in (step.split(':') for step in settings.steps)]
            return 0 if all(test(settings, mode, 'replay', steps) for mode in settings.modes) else 1
        for mode, seed in ((mode, seed) for seed in seeds_of(settings) for mode in settings.modes):
            steps = operations.sequence(seed, settings.length, settings.groups, settings.without)
            is_ok &= test(settings, mode, f'seed {seed}', steps)
            if not is_ok and not settings.keep_going:
                break
    print('performed:', ', '.join(f'{name} {performed[name]}' for name in operations.BY_NAME))
    for failure in failures:  # Often only the end of a log is shown.
        print(failure)
    return 0 if is_ok and performed else 1


if __name__ == '__main__':
    sys.exit(main())
