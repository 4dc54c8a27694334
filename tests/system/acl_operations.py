"""Changes of modes and ACLs. World.check_permissions() follows them through all other operations."""
import os

from descriptor import write_all
from file_operations import some_bytes, sync_if_new
from machine import Violation
from model import CARDS, Version
from permissions import ACCESS, DEFAULT, Permissions, read_permissions, some_acl, write_acl
from world import require


def change(world, path, function):
    """Apply function(Permissions) to the model. Return the path on the mount."""
    sync_if_new(world, world.model.files.get(path))
    ino = os.stat(world.path(path)).st_ino
    changed = world.model.permissions_by_ino[ino] = function(world.model.permissions[path])
    world.say(f'{path}: {changed}')
    return world.path(path)


def acl_or_none(dice):
    return some_acl(dice) if dice.chance(0.8) else ()


def chmod(world, dice):
    path, mode = dice.pick(world.model.permissions), 0o700 | dice.randrange(0o100)
    os.chmod(change(world, path, lambda old: old.after_chmod(mode)), mode)


def set_access_acl(world, dice):
    path, acl = dice.pick(world.model.permissions), acl_or_none(dice)
    write_acl(change(world, path, lambda old: old.with_access(acl)), ACCESS, acl)


def set_default_acl(world, dice):
    path, acl = dice.pick(world.model.permissions.keys() - world.model.files.keys()), acl_or_none(dice)
    write_acl(change(world, path, lambda old: old._replace(default=acl)), DEFAULT, acl)


def inbox_inherit(world, dice):
    """A file inherits from the directory into which it is published, unless it has an ACL of its own."""
    require(not world.was_metadata_full)
    default, own, data = acl_or_none(dice), some_acl(dice) if dice.chance(0.3) else (), some_bytes(world, dice)
    path = f'{CARDS}/{len(data)}.ts'
    world.say(f'{path}: default {default}, own {own}')
    for directory in (CARDS, f'inbox/{CARDS}'):
        os.makedirs(world.path(directory), exist_ok=True)
    write_acl(world.path(CARDS), DEFAULT, default)
    world.model.known.add(data)
    fd = os.open(world.path(f'inbox/{path}'), os.O_WRONLY | os.O_CREAT, 0o644)
    try:
        write_acl(fd, ACCESS, own)
        write_all(fd, data)
    finally:
        os.close(fd)
    world.model.owed[data] = Version(f'inbox/{path}', world.machine.day)
    world.machine.accepts('inbox', 'publish', path)  # It may have left by itself.
    world.machine.wait_for('the inbox to publish a file', lambda: os.path.exists(world.path(path)))
    expected = Permissions(0).with_access(own) if own else Permissions(0, (), default).of_child(0o644)
    if (seen := read_permissions(world.path(path))) != expected:
        raise Violation('a published file has wrong permissions', f'{path} has {seen}, not {expected}')
