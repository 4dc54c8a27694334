"""acls: access and default ACLs (acl(5)), in the encoding of <linux/posix_acl_xattr.h>."""

import os
import stat
import struct
import subprocess

from rules import GROUP, OTHER, USER, answer, folder, make, mode, opened, umask, user

ACCESS, DEFAULT = "system.posix_acl_access", "system.posix_acl_default"
TAGS = {"u": 0x01, "g": 0x04, "m": 0x10, "o": 0x20}
STRANGER, TEAM, BANNED = 1236, 2346, 2347
SHARED = f"u::7,u:{OTHER}:6,g::1,g:{TEAM}:5,g:{BANNED}:0,m::7,o::4"
PLAIN = "u::7,g::5,o::1"
# each with its group and supplementary groups
USERS = [(USER, GROUP, ()), (OTHER, GROUP, ()), (STRANGER, GROUP, ()), (STRANGER, 1, ())]
USERS += [(STRANGER, 1, (TEAM,)), (STRANGER, BANNED, ()), (STRANGER, BANNED, (TEAM, GROUP))]
CREATE = os.O_WRONLY | os.O_CREAT


def encode(text):
    value = struct.pack("<I", 2)
    for entry in text.split(","):
        tag, who, bits = entry.split(":")
        value += struct.pack("<HHI", TAGS[tag] << bool(who), int(bits), int(who or 0xFFFFFFFF))
    return value


def put(path, name, text):
    os.setxattr(path, name, encode(text), follow_symlinks=False)


def get(path, name):
    return os.getxattr(path, name, follow_symlinks=False).hex()


def state(path):
    """The mode, the ACLs, and what each user may do."""
    said = [mode(path), answer(get, path, ACCESS), answer(get, path, DEFAULT)]
    said += sorted(os.listxattr(path, follow_symlinks=False))
    for who in USERS:
        with user(*who):
            may = [str(n) for n in range(1, 8) if os.access(path, n, effective_ids=True)]
        said.append("".join(may) or "-")
    return " ".join(said)


def change(t, where):
    """Changes of "f", whose second name, if it has one, must follow."""
    steps = [("set", put, ACCESS, SHARED), ("chmod 640", os.chmod, 0o640)]
    steps += [("chmod 704", os.chmod, 0o704), ("chmod 1775", os.chmod, 0o1775)]
    steps += [("chown", os.chown, OTHER, TEAM), ("remove", os.removexattr, ACCESS)]
    steps += [("remove again", os.removexattr, ACCESS), ("no default", os.removexattr, DEFAULT)]
    steps += [("only a mask", put, ACCESS, "u::6,g::6,m::4,o::0"), ("plain", put, ACCESS, PLAIN)]
    steps += [("plain again", put, ACCESS, "u::6,g::0,o::4"), ("default", put, DEFAULT, SHARED)]
    steps += [("plain default", put, DEFAULT, PLAIN), ("drop default", os.removexattr, DEFAULT)]
    steps += [("set again", put, ACCESS, SHARED), ("empty", os.setxattr, ACCESS, b"")]
    steps += [("beside another", os.setxattr, "user.a", b"v"), ("last", put, ACCESS, SHARED)]
    t(f"{where}, at first", state, "f")
    for what, call, *args in steps:
        t(f"{where}, {what}", call, "f", *args)
        t(f"{where}, after {what}", state, "link" if os.path.exists("link") else "f")


def acls(t):
    os.link(make("f", b"x", 0o644, USER, GROUP), "link")
    change(t, "file")
    os.unlink("link")
    os.unlink("f")
    with opened("f", CREATE) as fd:
        os.write(fd, b"x")
        os.chown(fd, USER, GROUP)
        change(t, "new file")
    t("new file, closed", state, "f")
    os.unlink("f")
    folder("f", 0o755, USER, GROUP)
    change(t, "folder")
    os.symlink("f", "symlink")
    t("symlink", put, "symlink", ACCESS, SHARED)
    make("g")
    for bad in "u::7", f"u::7,u:{OTHER}:6,g::1,o::4", "g::1,u::7,o::4", "u::8,g::1,o::4":
        t(f"invalid {bad}", put, "g", ACCESS, bad)
    t("400 users", put, "g", ACCESS, f"u::6,{','.join(f'u:{n}:4' for n in range(1000, 1400))},g::0,m::4,o::0")
    t("after 400 users", state, "g")
    t.times("set", ["g"], put, "g", ACCESS, SHARED)
    t.times("set plain", ["g"], put, "g", ACCESS, PLAIN)
    t.times("remove none", ["g"], os.removexattr, "g", ACCESS)


def acl_rights(t):
    for text in SHARED, PLAIN:
        for who in (USER, GROUP, ()), (USER, 1, (GROUP,)), (USER, 1, ()), (OTHER, GROUP, ()), (0, 0, ()):
            for new in make, folder:
                path = new(f"{new.__name__} {text} {who}", mode=0o6777, uid=USER, gid=GROUP)
                with user(*who):
                    t(f"{path}, set", put, path, ACCESS, text)
                t(path, state, path)


def acl_inheritance(t):
    makers = {
        "file": lambda path, bits: os.close(os.open(path, CREATE, bits)),
        "folder": os.mkdir,
        "fifo": os.mkfifo,
        "mknod": lambda path, bits: os.mknod(path, stat.S_IFREG | bits),
    }
    for name, text in ("none", None), ("shared", SHARED), ("plain", PLAIN):
        folder(name, 0o2777, 0, TEAM)
        if text:
            put(name, DEFAULT, text)
        for mask, bits in (0o022, 0o666), (0o077, 0o777), (0, 0o2750), (0o027, 0o600):
            for kind, maker in makers.items():
                path = f"{name}/{kind} {mask:o} {bits:o}"
                with umask(mask), user(USER):
                    maker(path, bits)
                t(path, state, path)
        with opened(f"{name}/open", CREATE, 0o664):
            t(f"{name}/open", state, f"{name}/open")
            os.rename(f"{name}/open", f"moved from {name}")
        t(f"moved from {name}", state, f"moved from {name}")
        os.makedirs(f"{name}/a/b")
        t(f"{name}/a/b", state, f"{name}/a/b")
        os.symlink("a", f"{name}/symlink")
        t(f"{name}/symlink", state, f"{name}/symlink")
        os.link(make(f"for {name}"), f"{name}/link")
        t(f"{name}/link", state, f"{name}/link")


def acl_copies(t):
    put(folder("from"), ACCESS, SHARED)
    make("from/plain", b"x", 0o640)
    folder("from/plain folder")
    put("from", DEFAULT, SHARED)
    put(make("from/f", b"x"), ACCESS, SHARED)
    put(folder("inherits"), DEFAULT, f"u::7,u:{STRANGER}:7,g::0,m::7,o::0")
    for command in "cp -a", "cp -r", "rsync -aA", "rsync -a":
        for to in command, f"inherits/{command}":
            t(to, subprocess.call, [*command.split(), "from/", to])
            for path in ".", "f", "plain", "plain folder":
                t(f"{to}/{path}", state, f"{to}/{path}")


TOPICS = [acls, acl_rights, acl_inheritance, acl_copies]
