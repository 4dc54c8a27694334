"""Removals in the inbox."""
import os
import subprocess

from file_operations import cut_video, outside_file, some_bytes, tool
from machine import Violation
from model import CARDS, Version, is_within


def inbox_remove(world, dice):
    """Copy a file in, and remove it at once. It may be published by then, and may have a twin in the library."""
    name = dice.pick(('0001.mkv', '0001.MKV', '0002.TS'))
    data = cut_video(world, dice) if name.lower().endswith('.mkv') else some_bytes(world, dice)
    path, program = f'inbox/{CARDS}/{name}', dice.pick(('rm', 'unlink'))
    world.say(f'{program} {path}: {len(data)} bytes')
    world.model.known.add(data)
    os.makedirs(world.path(f'inbox/{CARDS}'), exist_ok=True)
    tool('cp', outside_file(world, f'card/{name}', data), world.path(path))
    world.model.owed[data] = Version(path, world.machine.day)
    is_removed = subprocess.run((program, world.path(path)), capture_output=True, check=False).returncode == 0
    world.look()
    if is_removed and data in world.loose.values():
        raise Violation('a removed file of the inbox is still there', path)
    published = [path.upper() for path in world.loose if is_within(path, CARDS)]
    if len(set(published)) < len(published):
        raise Violation('the inbox has published names that differ only in case', str(sorted(world.loose)))
