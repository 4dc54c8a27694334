"""Modes and POSIX ACLs by the rules of acl(5), and how to read and set them."""
import errno
import itertools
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

    def bits_of(self, user, groups):
        """Return the sets of bits that a user who is not the owner gets at once. NO_ID is the owning group."""
        mask = self.mode >> 3 & 7
        entries = self.access if self.access and mask else ((OWNING_GROUP, mask, NO_ID),)
        own = [bits & mask for tag, bits, who in entries if (tag, who) == (USER, user)]
        shared = [bits & mask for tag, bits, who in entries if tag in (OWNING_GROUP, GROUP) and who in groups]
        return own or shared or [self.mode & 7]

    def is_wider_than(self, other):
        """Try every user and every set of groups that either of them names."""
        entries = (*self.access, *other.access)
        users = {None, *(who for tag, _, who in entries if tag == USER)}
        groups = {NO_ID, *(who for tag, _, who in entries if tag == GROUP)}
        return any(all(bits & ~had for had in other.bits_of(user, chosen))
                   for user in users for count in range(len(groups) + 1)
                   for chosen in itertools.combinations(groups, count) for bits in self.bits_of(user, chosen))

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
