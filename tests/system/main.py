#!/usr/bin/env python3
"""The model test of the whole system: random operations and faults on real mounts, compared with a model.

Needs root. See docs/TESTING.md.
"""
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
        subprocess.run(['gcc', '-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library.name, HERE + '/shifted_clock.c'],
                       check=True)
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
