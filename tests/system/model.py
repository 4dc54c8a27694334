"""What the library must contain, by the manual. Pure: it performs no I/O.

Paths below TOPS are modelled exactly. Files that enter through the inbox get their names from the product, so only
their content is followed. Every version has a size of its own, by which it is recognised in `trash ls`.
"""
import fnmatch
from dataclasses import dataclass, field, replace

TOPS = ('a', 'b')
CARDS = 'cards'  # where the inbox publishes
TRASH_DAYS = 7  # of routine content; the model does not tell the classes apart


def is_within(path, directory):
    return directory == '' or path == directory or path.startswith(directory + '/')


def is_ordinary(path):
    return not path.endswith('~') and not fnmatch.fnmatch(path, '*/.*.??????')


def is_modelled(path):
    return path.split('/')[0] in TOPS


def only_adds(old, new):
    """Say whether `new` can result from appending to `old`, or from filling its holes."""
    if not len(new) >= len(old) > 0 or new == old:
        return False
    return not int.from_bytes(old, 'big') & ~int.from_bytes(new[:len(old)], 'big')


@dataclass(eq=False)
class File:
    data: bytes = b''
    durable: bytes = None  # as of the last fsync or close; None: it need not survive a crash
    before_open: bytes = None  # the version that the current writers started from
    writers: int = 0
    ino: int = None

    def is_dirty(self):
        return self.data != self.durable

    def may_survive_as(self, data):
        """Say whether a crash may leave this content. None stands for no file."""
        if data == self.durable or data is None:
            return data == self.durable
        is_appended = self.durable is not None and self.data.startswith(self.durable)
        return self.data.startswith(data) and (not is_appended or len(data) >= len(self.durable))


@dataclass
class Version:
    """Acknowledged content, which must be in the library or in the trash."""
    path: str
    last_day_in_library: int
    is_protected: bool = False  # It has been below a directory with the policy `hold`, and is not released.


@dataclass
class Moment:
    """A state that `undo` or a backup must be able to bring back."""
    time: float
    day: int
    contents: dict
    is_exact: bool  # no file was being written
    tops_are_separate: bool = True  # since then, no file has moved or been linked between the top directories
    owed: dict = field(default_factory=dict)
    permissions: dict = field(default_factory=dict)
    snapshots: list = field(default_factory=list)  # names in .vstack/snapshots that must show this state
    open_paths: set = field(default_factory=set)  # of files with writers
    being_written: set = field(default_factory=set)  # the same, and those whose run of additions has gone on
    first_read: dict = field(default_factory=dict)  # (snapshot, path): the content that it has shown
    vacated_names: set = field(default_factory=set)  # paths in CARDS from which a file has since been moved


class Model:
    def __init__(self):
        self.files = {}  # path: File
        self.owed = {}  # content: Version
        self.deleted = {}  # path: the File that `trash restore` must bring back
        self.known = set()  # all content that was ever written
        self.seen = set()  # the part of it that the library has ever shown
        self.extended = set()  # content that has resulted from only adding to a file
        self.last_contents = {}  # File: its content after the previous step
        self.archives = {}  # top directory with the policy `hold`: its inode
        self.cut_off = {}  # content of an interrupted copy: its original
        self.sizes = set()
        self.moments = []
        self.backups = {}  # file name: Moment
        self.before_restore = None  # the Moment that a restore has left, and that salvage can still reach
        self.is_just_restored = False  # only backups and restores have followed the last restore
        self.was_restored = False
        self.permissions = {}  # path: Permissions, of files and directories, as of the last check
        self.permissions_by_ino = {}  # also of deleted inodes
        self.known_permissions = set()  # all that the library has ever shown
        self.expected_permissions = {}  # path: Permissions that this step must leave; None: any
        self.returns_to_past = False  # This step may give the other paths any of known_permissions.

    def unused_size(self, size):
        while size in self.sizes:
            size += 1
        self.sizes.add(size)
        return size

    def contents(self):
        return {path: file.data for path, file in self.files.items()}

    def names_of(self, file):
        return [path for path, other in self.files.items() if other is file]

    def write(self, path, data):
        """Set the content of a file, as by open, write and close."""
        file = self.files.setdefault(path, File())
        file.data = data
        self.known.add(data)
        return file

    def remove(self, path):
        file = self.files.pop(path)
        if is_ordinary(path):
            self.deleted[path] = file

    def link(self, source, target):
        self.files[target] = self.files[source]
        if source.split('/')[0] != target.split('/')[0]:
            for moment in self.moments:
                moment.tops_are_separate = False

    def links_join_tops(self):
        return any(len({path.split('/')[0] for path in self.names_of(file)}) > 1 for file in self.files.values())

    def adopt(self, seen, held_files):
        """Take over the names and contents that were seen, {path: (inode, content)}, after they have been checked."""
        by_ino = {file.ino: file for file in [*self.files.values(), *held_files]}
        self.files = {}
        for path, (ino, data) in seen.items():
            file = self.files[path] = by_ino.setdefault(ino, File(ino=ino))
            if data != file.data or not file.writers:
                file.data = file.durable = data
            self.known.add(data)
            self.seen.add(data)

    def expect_past_permissions(self, permissions):
        self.expected_permissions, self.returns_to_past = dict(permissions), True

    def moment(self, time, day, is_exact):
        owed = {data: replace(version) for data, version in self.owed.items()}
        return Moment(time, day, self.contents(), is_exact, not self.links_join_tops(), owed, self.permissions)

    def note_additions(self):
        """A run of additions keeps only the version before it, and none of them is a loss."""
        for file, old in self.last_contents.items():
            if not only_adds(old, file.data):
                continue
            self.extended.add(file.data)
            if old in self.owed:
                self.owed[file.data] = replace(self.owed[old])
                self.owed[old].is_protected = False
                if file.writers:
                    del self.owed[file.data]
            if old in self.extended:
                self.owed.pop(old, None)
                for moment in self.moments:
                    paths = {path for path, data in moment.contents.items() if data == old}
                    moment.being_written = moment.being_written | paths
                    moment.is_exact &= not paths

    def note_step(self, time, day, has_writers, snapshots):
        self.last_contents = {file: file.data for file in self.files.values()}
        for path, file in self.files.items():
            self.deleted.pop(path, None)
            if is_ordinary(path) and not file.writers and file.data:
                was_protected = file.data in self.owed and self.owed[file.data].is_protected
                self.owed[file.data] = Version(path, day, was_protected or path.split('/')[0] in self.archives)
        open_paths = {path for path, file in self.files.items() if file.writers}
        moment = replace(self.moment(time, day, not has_writers), snapshots=snapshots, open_paths=open_paths,
                         being_written=open_paths)
        self.moments = self.moments[-30:] + [moment]

    # ---- the documented ways in which versions leave the trash ----

    def forget_history(self):
        self.deleted, self.moments = {}, []

    def forget_protection(self):
        """The policy has changed, or the metadata was replaced."""
        self.archives = {}
        for version in self.owed.values():
            version.is_protected = False

    def release(self, day, in_library):
        """Released versions get the full retention."""
        for data, version in self.owed.items():
            if version.is_protected and data not in in_library:
                version.is_protected, version.last_day_in_library = False, day

    def forget_backups(self):
        """A salvage still merges the histories that the deletion hold keeps, but their files are no longer owed."""
        self.backups = {}
        if self.before_restore:
            self.before_restore = [replace(state, contents={}) for state in self.before_restore]

    def purge(self, in_library):
        """`trash empty`, or the trash has yielded to a write."""
        self.owed = {data: version for data, version in self.owed.items() if data in in_library or version.is_protected}
        self.forget_history()
        self.forget_backups()

    def purge_sizes(self, sizes, in_library):
        """`trash empty PATH`."""
        self.owed = {data: version for data, version in self.owed.items()
                     if data in in_library or version.is_protected or len(data) not in sizes}
        self.forget_history()
        self.forget_backups()

    def expire(self, day, in_library):
        if day < TRASH_DAYS:
            return
        self.owed = {data: version for data, version in self.owed.items()
                     if data in in_library or version.is_protected or day - version.last_day_in_library < TRASH_DAYS}
        self.moments = [moment for moment in self.moments if day - moment.day < TRASH_DAYS]
        self.deleted = {}
        self.forget_backups()
