#!/usr/bin/env python3
"""The year test: a household and a small studio use a library without a mistake, and must hear nothing of it.

`status` is never worse than ok except for space, no alert is sent, and every mirror run exits with 0. Each seed has
one disaster, which must raise an alert, and whose printed remedy must bring everything back.

Needs root, and tests/system and tests/conservation in PYTHONPATH. See docs/TESTING.md.
"""
# A seed plays 365 days of a household and a small studio, with the shipped defaults, an archive and a nightly mirror.
# It uses ffmpeg, mkvpropedit, jdupes, rsync and restic, and imitates the file operations of download clients, cameras,
# file managers and Time Machine. The machine is off for ten days, and its disks are nearly full for six. The library
# has about 100 small files, and the cameras run for 30 days.
#
# Three activities cannot be told from damage; each occurs once, and its alarm must end with one command. Each seed also
# has one disaster: ransomware, `rm -rf`, a broken transcoder, or a client that zeroes the start of a video on each of
# 16 days. It must raise an alert within an hour and not reach the mirror, and the remedy that `status` prints must
# bring everything back.
import argparse
import os
import pickle
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback

import machine
import sandbox
from disasters import DISASTERS
from home import Home, Record, read
from year import Year

SYSTEM = os.path.dirname(os.path.abspath(machine.__file__))
DAYS_MIN, LIMIT_S_PER_DAY = 45, 20


def run_in_sandbox(settings, seed):
    settings.programs, settings.clock_library = sandbox.PROGRAMS, sandbox.PRELOAD
    home = Home(settings, seed)
    try:
        Year(home, DISASTERS[seed % len(DISASTERS)]).live()
    except Exception:
        home.record.error = f'day {home.day}: {traceback.format_exc()}'
    return home.record


def run_seeds(settings, root, shared_files):
    """Yield (seed, record, seconds) as the seeds finish."""
    jobs, seeds = {}, list(settings.seeds)
    try:
        while jobs or seeds:
            while seeds and len(jobs) < settings.jobs:
                seed, result_file = seeds.pop(0), tempfile.TemporaryFile()
                pid = sandbox.start(lambda: run_in_sandbox(settings, seed), root, shared_files, result_file,
                                    limit_s=LIMIT_S_PER_DAY * settings.days)
                jobs[pid] = seed, result_file, time.monotonic()
            seed, result_file, began = jobs.pop(os.wait()[0])
            with result_file:
                result_file.seek(0)
                result = result_file.read()
            yield seed, pickle.loads(result) if result else Record(error='no result'), time.monotonic() - began
    finally:
        for pid in jobs:
            os.kill(pid, signal.SIGTERM)
            os.waitpid(pid, 0)


def failures_of(record):
    failures = record.false_alarms + record.alerts + record.failed_mirror_runs
    if not record.is_caught:
        failures.insert(0, 'the disaster raised no alert')
    if not record.is_remedied:
        failures.insert(0, 'the remedy did not bring everything back')
    return [record.error] + failures if record.error else failures


def make_video(path, seconds, bits_per_s):
    """It is as small as it can be: only files of more than 64 KiB are examined."""
    subprocess.run(['ffmpeg', '-nostdin', '-v', 'error', '-f', 'lavfi', '-i', f'testsrc2=s=320x180:r=25:d={seconds}',
                    '-c:v', 'mpeg4', '-g', '25', '-b:v', str(bits_per_s), path], check=True)
    assert os.path.getsize(path) > 70000
    return read(path)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add('programs', type=os.path.realpath, help='the directory of vstackfs')
    add('seeds', type=int, nargs='+')
    add('--days', type=int, default=365, help=f'at least {DAYS_MIN}; each activity occurs at least twice')
    add('--no-mirror', dest='has_mirror', action='store_false', help='leave out the mirror, which takes most time')
    add('--jobs', type=int, default=1, help='seeds at a time')
    add('--patience', type=float, default=120, help='seconds after which a command counts as hung')
    add('--verbose', action='store_true', help='print each activity')
    settings = parser.parse_args()
    if settings.days < DAYS_MIN:
        parser.error(f'--days must be at least {DAYS_MIN}')
    settings.variants = []  # of machine.Machine
    return settings


def main():
    settings, records = parse_arguments(), []
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    with tempfile.TemporaryDirectory() as root, tempfile.TemporaryDirectory() as work:
        settings.videos = {'full': make_video(work + '/full.mkv', 4, 200000),
                           'short': make_video(work + '/short.mkv', 1, 900000)}
        subprocess.run(['gcc', '-std=gnu23', '-O2', '-D_GNU_SOURCE', '-shared', '-fPIC', '-o', work + '/clock.so',
                        SYSTEM + '/shifted_clock.c', SYSTEM + '/short_waits.c'], check=True)
        shared_files = {sandbox.PROGRAMS: settings.programs, sandbox.PRELOAD: work + '/clock.so'}
        for seed, record, seconds in run_seeds(settings, root, shared_files):
            records.append(record)
            print(f'seed {seed}, {seconds:.0f} s: {len(record.false_alarms)} false alarms, '
                  f'{len(record.alerts)} alerts, '
                  f'{len(record.failed_mirror_runs)} failed mirror runs, {len(record.listed_alarms)} listed alarms; '
                  f'{record.disaster}')
            for failure in failures_of(record)[:5]:
                print(f'FAILED: seed {seed}: {failure}')
    alarms = [len(record.false_alarms) for record in records]
    print(f'{len(records)} seeds: {min(alarms)} to {max(alarms)} false alarms, median {statistics.median(alarms)}; '
          f'{sum(record.is_caught for record in records)} disasters caught, '
          f'{sum(record.is_remedied for record in records)} remedied')
    return 1 if any(failures_of(record) for record in records) else 0


if __name__ == '__main__':
    sys.exit(main())
