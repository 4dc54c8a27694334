"""Modes and POSIX ACLs by the rules of acl(5), and how to read and set them."""
import errno
import os
import struct
from typing import NamedTuple

ACCESS, DEFAULT = 'system.posix_acl_access', 'system.posix_acl_default'
OWNER, USER, OWNING_GROUP, GROUP, MASK, OTHER = 1, 2, 4, 8, 16, 32
SHIFTS = {OWNER: 6, MASK: 3, OTHER: 0}  # of the mode bits. Every ACL of this test has a mask.
NO_ID = 0xffffffff
UMASK = 0o022


class Permissions(NamedTuple):
    mode: int
    access: tuple = ()  # of (tag, bits, id)
    default: tuple = ()

    def after_chmod(self, mode):
        access = tuple((tag, mode >> SHIFTS[tag] & 7 if tag in SHIFTS else bits, who) for tag, bits, who in self.access)
        return self._replace(mode=mode, access=access)

    def with_access(self, acl):
        mode = sum(bits << SHIFTS[tag] for tag, bits, _ in acl if tag in SHIFTS) if acl else self.mode
        return self._replace(mode=mode, access=acl)

    def of_child(self, mode, is_directory=False):
        """Return what an inode gets that is created in this directory."""
        if not self.default:
            return Permissions(mode & ~UMASK)
        child = Permissions(0, (), self.default if is_directory else ()).with_access(self.default)
        return child.after_chmod(child.mode & mode)


def some_acl(dice):
    """The owner keeps full access, so that the mode never stops a program."""
    named = [(tag, dice.randrange(8), dice.randrange(1000, 2000)) for tag in (USER, GROUP)]
    return tuple(sorted([(OWNER, 7, NO_ID), *dice.sample(named, dice.randint(1, 2)),
                         *((tag, dice.randrange(8), NO_ID) for tag in (OWNING_GROUP, MASK, OTHER))]))


def read_acl(path, name):
    try:
        return tuple(struct.iter_unpack('<HHI', os.getxattr(path, name)[4:]))
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return ()


def write_acl(path, name, acl):
    if acl:
        os.setxattr(path, name, struct.pack('<I', 2) + b''.join(struct.pack('<HHI', *entry) for entry in acl))
    elif read_acl(path, name):
        os.removexattr(path, name)


def read_permissions(path):
    return Permissions(os.stat(path).st_mode & 0o777, read_acl(path, ACCESS), read_acl(path, DEFAULT))
