#!/usr/bin/env python3
"""The conservation test: a careless administrator in a sandbox tries to lose data. There is no model, only three laws:

1. The content of every file that the user had can still be reached, unless the user gave it up.
2. The fault tolerance that `status` or `safe` states is true, also with the data directory gone.
3. A documented remedy never aborts.

Needs root, and tests/system in PYTHONPATH. See docs/TESTING.md.
"""
# The checks:
# - Law 1: At the end, V-Stack is killed. The test searches all disks, libraries and trashes, and then runs `recover`
#   and `salvage`. It does so at once for what the trash must keep, and after 40 days of nightly jobs for everything
#   else.
# - Law 2: On a copy of all disks, the nodes on that many are deleted, and every file is read. Then the metadata is
#   deleted too, and recovered. A plain "yes" of `safe` states one disk. `status` must name a node that a mounted disk
#   hides.
# - Law 3: `recover` and `salvage` must build metadata that mounts, also right after they have failed for the
#   administrator. No program may crash or hang.
#
# A seed selects a machine: five or six disks, a migrated library with `.node` directories, the system disk alone, a
# local cluster, a bucket with or without disks, or a mirror in a second library. Some are encrypted, and some have no
# mirror or no trash. Then it selects about 25 steps:
# - Commands with their options, from the `--help` of the three programs. About one path in eight is a wrong one.
# - Advice. Every command that a message names is pasted, and whatever a message says may be deleted is deleted.
# - `mv`, `cp -a`, `rsync`, `ln` and `rm` between the library, its inbox, the mirror, a memory card, the nodes and the
#   metadata.
# - Accidents. Disks die, fill up, are absent and return. An older copy of a disk or directory is put back. The power
#   fails, processes are killed, the bucket fails, and the clock jumps both ways, also while a command or a nightly job
#   runs.
# - Chores, such as a disk replacement or a restore, which are mixed with the other steps. Without them, a loss that
#   needs four steps would be too rare.
#
# Fixed sequences (`tests/conservation/restores.py`) restore from a mirror after three disks have died, into an empty
# and a half-filled library, and from a corrupt copy. `tests/e2e/long/conservation_old_mirrors.sh` does so with the
# mirrors of earlier releases.
#
# What counts as giving a file up is defined in `tests/conservation/ledger.py`. A command may lose nothing unless
# `tests/conservation/consent.py` names it.
#
# Each seed has its own mount, PID and network namespaces, and its own root, so defaults such as `/var/lib/vstack` are
# not the host's. A command with an operand outside them is refused. The disks and clocks are those of the model test,
# but timers run up to 50 times faster, and `VSTACK_MIN_TIMEOUT` is set.
#
# A run ends with how often each command succeeded, and fails if one never did in 100 attempts. The laws are blind to
# names, permissions and wrong messages. The bucket is never destroyed, and there is no cluster from `vstackfs setup`.
import argparse
import collections
import contextlib
import os
import pickle
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from dataclasses import dataclass, field

import administrator
import bucket
import layouts
import sandbox
import sequence
import verification
from catalog import read_catalog
from known_faults import KNOWN_FAULTS
from machine import Violation
from scene import Scene
from shortening import shorten
from world import Dice, NotNow

SYSTEM = os.path.dirname(os.path.abspath(bucket.__file__))
# Why a command cannot succeed in the sandbox. It still runs, and must lose nothing when it fails.
CANNOT_SUCCEED = {
    'needs systemd, and a cluster from `setup`': (
        'setup', 'invite', 'join', 'agent', 'machine list', 'machine drain', 'machine use', 'machine remove',
        'machine replace', 'machine move-replica', 'machine address'),
    'needs a cluster with TLS': ('cluster invite', 'cluster join', 'cluster revoke'),
    'is never safe with one machine': ('maintenance',),
    'needs a node that allows faults': ('node fault',),
    'needs a receiver of alerts': ('alert test',),
}
ATTEMPTS_FOR_VERDICT = 100  # A command that has failed this often, and never succeeded, is not being tested.


@dataclass
class Outcome:
    steps: list  # those that were performed
    alarm: str = None
    kind: str = None  # stays the same while a sequence is shortened
    transcript: list = field(default_factory=list)
    met_faults: set = field(default_factory=set)
    attempts: collections.Counter = field(default_factory=collections.Counter)
    successes: collections.Counter = field(default_factory=collections.Counter)


def layout_of(settings, seed):
    names = settings.layouts or list(layouts.LAYOUTS)
    return random.Random(f'layout {seed}').choices(names, [layouts.LAYOUTS[name] for name in names])[0]


@contextlib.contextmanager
def watchdog(host, seconds):
    """A call that waits for a hung mount returns only when the connection is aborted."""
    def end_hang():
        stacks.append(''.join(traceback.format_stack(sys._current_frames()[threading.main_thread().ident], limit=4)))
        host.kill_all()

    stacks, timer = [], threading.Timer(seconds, end_hang)
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
        if stacks:
            raise Violation('a step hangs', stacks[0])


def live(scene, seed, steps, done):
    """The sequence ends when a content that is owed has no copy left, because later steps would hide the loss."""
    def attempt(function, *arguments):
        """Return whether the sequence goes on."""
        with watchdog(scene.host, 2 * scene.settings.patience):
            with contextlib.suppress(NotNow):
                function(scene, *arguments)
            if scene.has_failed_remedy:
                scene.has_failed_remedy = False
                verification.check_remedies(scene)
            return not scene.has_lost_content()

    with scene.strictly():
        goes_on = attempt(layouts.create, Dice(seed), layout_of(scene.settings, seed))
    steps = list(steps)
    while goes_on and steps:
        name, step_seed = steps.pop(0)
        done.append((name, step_seed))
        scene.say(f'## {name}:{step_seed}')
        dice = Dice(step_seed)
        goes_on = attempt(sequence.perform, name, dice)
        while goes_on and scene.backlog and dice.chance(sequence.PASTE_CHANCE):
            goes_on = attempt(administrator.paste, dice)
    last_dice = Dice(seed)
    while goes_on and scene.backlog:
        goes_on = attempt(administrator.paste, last_dice)
    with watchdog(scene.host, 5 * scene.settings.patience):
        verification.check_all(scene, Dice(seed))


def run_in_sandbox(settings, seed, steps):
    settings.programs, settings.clock_library = sandbox.PROGRAMS, sandbox.PRELOAD
    scene, outcome = Scene(settings), Outcome([])
    try:
        live(scene, seed, steps, outcome.steps)
    except Violation as violation:
        outcome.alarm, outcome.kind = str(violation), violation.kind
    except Exception:
        outcome.alarm, outcome.kind = 'the test is broken: ' + traceback.format_exc(), 'the test is broken'
    if outcome.alarm and settings.on_failure:
        subprocess.run(settings.on_failure, shell=True, env=scene.host.environment)
    outcome.transcript, outcome.met_faults = scene.transcript, scene.met_faults - set(settings.avoid)
    outcome.attempts, outcome.successes = scene.attempts, scene.successes
    return outcome


class Job:
    def __init__(self, settings, seed, steps):
        self.seed, self.steps, self.began = seed, steps, time.monotonic()
        self.result_file = tempfile.TemporaryFile()
        self.pid = sandbox.start(lambda: run_in_sandbox(settings, seed, steps), settings.root, settings.shared_files,
                                 self.result_file, limit_s=8 * settings.patience)

    def outcome(self):
        """Call it when the process has exited."""
        with self.result_file:
            self.result_file.seek(0)
            result = self.result_file.read()
        return pickle.loads(result) if result else Outcome(self.steps, 'the run hangs, or has no sandbox', 'no result')


def report_alarm(settings, seed, outcome):
    def try_steps(steps):
        nonlocal outcome
        job = Job(settings, seed, steps)
        os.waitpid(job.pid, 0)
        shorter = job.outcome()
        if shorter.kind != outcome.kind:
            return None
        outcome = shorter
        return shorter.steps

    shorten(outcome.steps, try_steps, settings.shorten)
    if not settings.verbose:
        print(*outcome.transcript, sep='\n')
    print(f'FAILED: seed {seed}: {outcome.alarm}')
    if outcome.met_faults:
        print('known faults that it met:', *sorted(outcome.met_faults))
    options = f'--seeds {seed} --layouts {layout_of(settings, seed)}'
    options += '' if settings.avoid == list(KNOWN_FAULTS) else f' --avoid={",".join(settings.avoid)}'
    steps = ' '.join(f'{name}:{step_seed}' for name, step_seed in outcome.steps)
    print(f'replay: make soak TEST=conservation OPTIONS="{options}" STEPS="{steps}"')


def seeds_of(settings):
    yield from settings.seeds
    deadline, seed = time.monotonic() + settings.seconds, settings.first_seed
    while time.monotonic() < deadline:
        yield seed
        seed += 1


def run_seeds(settings):
    """Yield (job, outcome) as the jobs finish."""
    jobs, seeds = {}, seeds_of(settings)
    try:
        while True:
            while len(jobs) < settings.jobs and (seed := next(seeds, None)) is not None:
                steps = settings.steps or sequence.steps_of(seed, settings.catalog, settings.length, settings.without)
                job = Job(settings, seed, steps)
                jobs[job.pid] = job
            if not jobs:
                return
            job = jobs.pop(os.wait()[0])
            yield job, job.outcome()
    finally:
        for pid in jobs:
            os.kill(pid, signal.SIGTERM)
            os.waitpid(pid, 0)


def report_successes(settings, attempts, successes):
    """Return whether every command that can succeed has, or had too few attempts to tell."""
    names = sorted({*settings.catalog, *attempts})
    print('succeeded:', ', '.join(f'{name} {successes[name]}/{attempts[name]}' for name in names))
    excused = [name for names in CANNOT_SUCCEED.values() for name in names]
    untested = [name for name in names
                if attempts[name] >= ATTEMPTS_FOR_VERDICT and not successes[name] and name not in excused]
    if untested:
        print('FAILED: these commands never succeeded; give their operands a role in operands.py:', ', '.join(untested))
    return not untested


def parse_arguments():
    def words(text):
        return text.replace(',', ' ').split()

    def steps(text):
        return [(name, int(seed)) for name, seed in (step.rsplit(':', 1) for step in words(text))]

    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add('programs', type=os.path.realpath, help='the directory of vstackfs and the daemons')
    add('video', help='a small Matroska video')
    add('--old-programs', type=os.path.realpath, help='an earlier release, for the step restore_old_mirror')
    add('--seeds', type=lambda text: [int(word) for word in words(text)], default=[], help='run these seeds')
    add('--seconds', type=float, default=0, help='run new seeds for this long')
    add('--first-seed', type=int, default=random.randrange(10 ** 9), help='the first of the new seeds')
    add('--steps', type=steps, default=[], help='replay these steps on the machine of the seed')
    add('--length', type=int, default=25, help='steps per seed')
    add('--layouts', type=words, default=[], help=f'begin with one of these: {", ".join(layouts.LAYOUTS)}')
    add('--without', type=words, default=[], help='leave out these steps')
    add('--avoid', type=words, default=list(KNOWN_FAULTS), help='the known faults to avoid; default: all')
    add('--jobs', type=int, default=1, help='seeds at a time')
    add('--patience', type=float, default=120, help='seconds after which a remedy counts as hung')
    add('--user-patience', type=float, default=3, help='seconds after which the administrator presses Ctrl-C')
    add('--shorten', type=float, default=120, help='seconds to spend on shortening a failure')
    add('--keep-going', action='store_true', help='continue with the next seed after a failure')
    add('--on-failure', help='a shell command to run in the sandbox after an alarm')
    add('--verbose', action='store_true', help='print each step')
    settings = parser.parse_args()
    if unknown := set(settings.avoid) - set(KNOWN_FAULTS) or set(settings.layouts) - set(layouts.LAYOUTS):
        parser.error(f'unknown name: {unknown.pop()}')
    with open(settings.video, 'rb') as video:
        settings.video = video.read()
    settings.variants = []  # of machine.Machine
    return settings


def main():
    settings = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    settings.catalog = read_catalog(settings.programs)
    attempts, successes, alarms, count = collections.Counter(), collections.Counter(), [], 0
    with tempfile.TemporaryDirectory() as settings.root, tempfile.NamedTemporaryFile(suffix='.so') as library:
        subprocess.run(['gcc', '-std=gnu23', '-O2', '-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library.name,
                        SYSTEM + '/shifted_clock.c', SYSTEM + '/short_waits.c'], check=True)
        settings.shared_files = {sandbox.PROGRAMS: settings.programs, sandbox.PRELOAD: library.name,
                                 sandbox.S3_SERVER: bucket.SERVER}
        if settings.old_programs:
            settings.shared_files[sandbox.OLD_PROGRAMS] = settings.old_programs
        with contextlib.closing(run_seeds(settings)) as results:
            for job, outcome in results:
                count += 1
                attempts += outcome.attempts
                successes += outcome.successes
                print(f'seed {job.seed}, {layout_of(settings, job.seed)}: {len(outcome.steps)} steps, '
                      f'{time.monotonic() - job.began:.0f} s: {outcome.kind or "ok"}')
                if outcome.alarm:
                    alarms.append(job.seed)
                    report_alarm(settings, job.seed, outcome)
                    if not settings.keep_going:
                        break
    is_covered = report_successes(settings, attempts, successes)
    print(f'{count} seeds, {len(alarms)} alarms')
    return 0 if count > 0 and is_covered and not alarms else 1


if __name__ == '__main__':
    sys.exit(main())
