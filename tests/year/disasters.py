"""The disasters of the year test. Each is a generator that does a day's damage, and yields.

`lost` gets the path and the content of each file before it is damaged.
"""
import os

from activities import ARCHIVE, FAMILY
from home import files_below, read

CORRUPTION_DAYS = 16


def ransomware(home, lost):
    style = home.dice.choice(('in place', 'renames first', 'new file'))
    for path in files_below(FAMILY) + files_below(ARCHIVE):
        noise = home.dice.randbytes(os.path.getsize(path))
        if not os.path.basename(path).startswith('.~'):  # The trash has no history of such a temporary name.
            lost[path] = read(path)
        if style == 'renames first':
            os.rename(path, path + '.lock')
        home.write(path if style == 'in place' else path + '.lock', noise)
        if style == 'in place':
            os.rename(path, path + '.lock')
        if style == 'new file':
            os.unlink(path)
    yield


def remove_folder(home, lost):
    folder = home.dice.choice((FAMILY, ARCHIVE + '/weddings'))
    lost.update((path, read(path)) for path in files_below(folder))
    home.must('rm', '-rf', folder)
    yield


def broken_transcoder(home, lost):
    for path in home.dice.sample(files_below(FAMILY, '.mkv'), 3):
        lost[path] = read(path)
        home.write(path + '.tmp', home.video('short'))
        os.rename(path + '.tmp', path)
    yield


def slow_corruption(home, lost):
    """A faulty client zeroes the start of a video each day. The owner ignores that beyond the retention."""
    for _ in range(CORRUPTION_DAYS):
        path = home.dice.pick(path for path in files_below(FAMILY, '.mkv') if path not in lost)
        lost[path] = read(path)
        with open(path, 'r+b') as file:
            file.write(bytes(65536))
        yield


DISASTERS = (ransomware, remove_folder, broken_transcoder, slow_corruption)
