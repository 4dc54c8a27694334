"""Limits of folders. A limit that stays is out of reach, so that it counts, but refuses no other operation."""
import errno
import os

from descriptor import write_all
from file_operations import change
from machine import Violation
from model import TOPS
from world import require

WIDE = '1T'
BLOCK_BYTES = 65536


def set_limit(world, dice):
    folder, limit = dice.choice((*TOPS, 'a/x', 'b/y')), dice.choices((WIDE, 'none'), (5, 1))[0]
    world.close_all()  # A file that is open already counts from its next write or commit.
    os.makedirs(world.path(folder), exist_ok=True)
    world.say(f'{folder}: limit={limit}')
    world.machine.command('folder', world.path(folder), f'limit={limit}')
    world.has_limits = True


def write_until_refused(fd, data):
    """Return how many bytes were accepted."""
    at = 0
    try:
        while at < len(data):
            at += os.write(fd, data[at:at + BLOCK_BYTES])
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
    return at


def fill_folder(world, dice):
    """The writes stop at the limit. Once it is raised the file is completed, so the accepted bytes must have stayed."""
    top = dice.choice(TOPS)
    path = f'{top}/full{dice.randrange(1000)}.bin'
    require(path not in world.model.files)
    world.close_all()
    os.makedirs(world.path(top), exist_ok=True)
    world.has_limits = True
    fits = BLOCK_BYTES * dice.randrange(1, 9)
    data = dice.randbytes(world.model.unused_size(fits + 2 * BLOCK_BYTES))
    limit = world.find_sum(top) + fits

    def fill(fd):
        world.machine.command('folder', world.path(top), f'limit={limit}')
        try:
            accepted = write_until_refused(fd, data)
        finally:
            world.machine.command('folder', world.path(top), f'limit={WIDE}')
        if accepted != fits:
            raise Violation('a limit is not exact', f'{fits} bytes fit, and {accepted} were accepted')
        write_all(fd, data[fits:])
    change(world, path, data, os.O_CREAT | os.O_APPEND, fill)
