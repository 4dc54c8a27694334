"""xattrs: extended attributes, of files that are stored and of one that is being written."""

import os

from rules import GROUP, OTHER, USER, folder, make, opened, user

NAMES = ["", ".", "x", "user", "user.", "trusted.", "security.", "system."]
NAMES += ["system.x", "nonsense.x", "User.x", "user.ü", "user.a b", "user..", "user.a.b"]
NAMES += [f"user.{'n' * 250}", f"user.{'n' * 251}"]
BOTH = os.XATTR_CREATE | os.XATTR_REPLACE


def names(path):
    return " ".join(sorted(os.listxattr(path, follow_symlinks=False)))


def get(path, name):
    return os.getxattr(path, name, follow_symlinks=False).decode()


def put(path, name, value=b"v", flags=0):
    os.setxattr(path, name, value, flags, follow_symlinks=False)


def take(path, name):
    os.removexattr(path, name, follow_symlinks=False)


def change(t, what, path):
    """What the owner may do, and what setxattr(2) answers."""
    t(f"{what}, no names", names, path)
    t(f"{what}, no value", get, path, "user.a")
    t(f"{what}, remove what is not there", take, path, "user.a")
    t(f"{what}, XATTR_REPLACE of nothing", put, path, "user.a", b"1", os.XATTR_REPLACE)
    t(f"{what}, both flags, nothing there", put, path, "user.a", b"1", BOTH)
    t(f"{what}, XATTR_CREATE", put, path, "user.a", b"1", os.XATTR_CREATE)
    t(f"{what}, XATTR_CREATE again", put, path, "user.a", b"2", os.XATTR_CREATE)
    t(f"{what}, both flags, one there", put, path, "user.a", b"2", BOTH)
    t(f"{what}, value", get, path, "user.a")
    t(f"{what}, XATTR_REPLACE", put, path, "user.a", b"3", os.XATTR_REPLACE)
    t(f"{what}, a third flag", put, path, "user.a", b"4", 4)
    t(f"{what}, new value", get, path, "user.a")
    t(f"{what}, empty value", put, path, "user.empty", b"")
    t(f"{what}, that value", get, path, "user.empty")
    t(f"{what}, value of 3000 bytes", put, path, "user.long", b"l" * 3000)
    t(f"{what}, length of it", lambda: len(get(path, "user.long")))
    t(f"{what}, value of 65537 bytes", put, path, "user.longer", b"l" * 65537)
    t(f"{what}, remove", take, path, "user.long")
    t(f"{what}, names", names, path)
    for name in NAMES:
        shown = name if len(name) < 20 else f"a name of {len(name)} bytes"
        t(f"{what}, set '{shown}'", put, path, name)
        t(f"{what}, get '{shown}'", get, path, name)
        t(f"{what}, remove '{shown}'", take, path, name)
    for name in ("trusted.t", "security.s", "security.capability", "security.selinux"):
        t(f"{what}, set {name}", put, path, name)
        t(f"{what}, get {name}", get, path, name)
    t(f"{what}, names at the end", names, path)


def xattrs(t):
    make("f", b"x", 0o644, USER, GROUP)
    folder("d", 0o755, USER, GROUP)
    make("f2", b"x")
    folder("d2")
    for path in "f2", "d2":
        change(t, f"root, {'file' if path == 'f2' else 'folder'}", path)
    with opened("writing", os.O_WRONLY | os.O_CREAT) as fd:
        os.write(fd, b"x")
        change(t, "root, file being written", "writing")
    t("names when it is closed", names, "writing")
    with user(USER):
        change(t, "owner, file", "f")
        change(t, "owner, folder", "d")
        with opened("mine", os.O_WRONLY | os.O_CREAT) as fd:
            os.write(fd, b"x")
            change(t, "owner, file being written", "mine")
        t("names when the owner's is closed", names, "mine")
        t("names that root has given", names, "f2")
        t("names of a folder that root has given", names, "d2")
        t("trusted.t that root has given", get, "f2", "trusted.t")


def xattr_rights(t):
    make("f", b"x", 0o644, USER, GROUP)
    make("secret", b"x", 0o600, USER, GROUP)
    folder("d", 0o755, USER, GROUP)
    folder("sticky", 0o1777)
    make("unwritable", b"x", 0o444, USER, GROUP)
    for path in "f", "secret", "d":
        put(path, "user.a", b"1")
        put(path, "trusted.a", b"1")
    t("set by root", names, "f")
    with user(OTHER):
        for path in "f", "secret", "d":
            t(f"others, get, {path}", get, path, "user.a")
            t(f"others, names, {path}", names, path)
            t(f"others, set, {path}", put, path, "user.a")
            t(f"others, remove, {path}", take, path, "user.a")
        t("others, a sticky folder", put, "sticky", "user.a")
    with user(USER):
        t("owner, no right to write", put, "unwritable", "user.a")
        t("owner, trusted.", put, "f", "trusted.b")
        t("owner, remove trusted.", take, "f", "trusted.a")
        t("owner, security.", put, "f", "security.x")
    os.symlink("f", "link")
    os.mkfifo("fifo")
    for path in "link", "fifo":
        for name in "user.a", "trusted.a", "security.a":
            t(f"{path}, set {name}", put, path, name)
            t(f"{path}, get {name}", get, path, name)
        t(f"{path}, names", names, path)
        t(f"{path}, remove", take, path, "trusted.a")
    t.times("set", ["f"], put, "f", "user.a", b"2")
    t.times("set in a folder", ["d"], put, "d", "user.a", b"2")
    t.times("remove", ["f"], take, "f", "user.a")
    t.times("get", ["f"], get, "f", "trusted.a")


TOPICS = [xattrs, xattr_rights]
