"""The machine, the model and the open descriptors of one run, and the comparison between them."""
import contextlib
import errno
import json
import os
import random
import stat
import subprocess
import time
import zlib

from descriptor import read_uncached
from machine import CommandFailed, Violation
from model import CARDS, TOPS, Model, is_modelled, is_ordinary
from permissions import read_permissions

SNAPSHOTS = '.vstack/snapshots'
DOWN_MESSAGES = ('Host is down', 'Down or unreachable')  # EHOSTDOWN and VS_EDOWN


class NotNow(Exception):
    """The operation does not apply to the present state."""


def require(condition):
    if not condition:
        raise NotNow


class Dice(random.Random):
    """The choices of one step."""

    def pick(self, items, key=str):
        """Unlike choice(), this keeps its result when other items disappear, so that sequences can be shortened."""
        salt, items = self.random(), list(items)
        require(items)
        return min(items, key=lambda item: random.Random(zlib.crc32(f'{salt}{key(item)}'.encode())).random())

    def chance(self, probability):
        return self.random() < probability


def describe(data):
    return 'nothing' if data is None else f'{len(data)} bytes ({zlib.crc32(data):08x})'


class World:
    def __init__(self, machine, settings, has_acls):
        self.machine, self.settings, self.has_acls = machine, settings, has_acls
        self.model = Model()
        self.readers, self.writers = {}, {}  # Descriptor: File
        self.loose = {}  # path: content, of the files in the inbox and of those that it has published
        self.metadata_copies = {}  # path: the directories that it has copies of; the oldest comes first
        self.timers = []
        self.has_single_parity = self.has_limits = False
        self.dead_replica = None
        self.has_crashed = False
        self.checks = self.checked_day = 0
        self.was_metadata_full = False  # since the library was last healthy; the product notices free space late
        self.repack_due = 0  # by time.monotonic()

    def say(self, text):
        self.settings.trace(f'      {text}')

    def path(self, path, mount=None):
        return f'{mount or self.machine.mount}/{path}'.rstrip('/')

    def held_files(self):
        return [*self.readers.values(), *self.writers.values()]

    # ---- descriptors ----

    def close(self, descriptor):
        if self.readers.pop(descriptor, None):
            return descriptor.close()
        file = self.writers.pop(descriptor)
        file.writers -= 1
        descriptor.close()
        if self.model.names_of(file):  # A deleted file is not committed.
            file.durable = file.data

    def close_all(self):
        for descriptor in [*self.readers, *self.writers]:
            self.close(descriptor)

    def abandon_all(self):
        for descriptor in [*self.readers, *self.writers]:
            descriptor.abandon()
        for file in self.writers.values():
            file.writers = 0
        self.readers, self.writers = {}, {}

    def stop(self):
        self.close_all()
        self.machine.system.free()
        self.machine.stop()

    def stop_for_salvage(self):
        """A clean stop leaves every change on the nodes, unless a fault has interrupted the log (RECOVERY.md)."""
        self.close_all()
        self.machine.system.free()
        if self.machine.is_cluster or self.has_crashed:
            self.machine.thaw_all()
            self.machine.wait_for('the nodes to have all changes',
                                  lambda: self.machine.status().get('metadata_copy_lag_ms') == 0)
        self.stop()

    def start(self):
        self.machine.start()
        self.dead_replica = None

    # ---- reading the library ----

    def scan(self, directories, mount=None, may_be_unkept=lambda path: False):
        """Return {path: (inode, content)}. Files in the inbox may leave it meanwhile."""
        seen, pending = {}, list(directories)
        while pending:
            path = pending.pop(0)
            try:
                fd = os.open(self.path(path, mount), os.O_RDONLY)
                try:
                    if stat.S_ISDIR(os.fstat(fd).st_mode):
                        pending[:0] = [f'{path}/{name}' for name in sorted(os.listdir(fd))]
                    else:
                        seen[path] = os.fstat(fd).st_ino, read_uncached(fd)
                finally:
                    os.close(fd)
            except OSError as error:
                is_absent = error.errno in (errno.ENOENT, errno.ESTALE)
                if error.errno == errno.EBUSY and may_be_unkept(path):
                    continue
                if not is_absent or not (path in directories or path.startswith('inbox/')):
                    raise OSError(error.errno, error.strerror, path) from None
        return seen

    def scan_permissions(self, mount=None):
        """Return {path: (inode, Permissions)} of the modelled files and directories, if the run changes any."""
        seen, pending = {}, [top for top in TOPS if self.has_acls and os.path.exists(self.path(top, mount))]
        for path in pending:
            target = self.path(path, mount)
            seen[path] = os.stat(target).st_ino, read_permissions(target)
            if os.path.isdir(target):
                pending += [f'{path}/{name}' for name in os.listdir(target)]
        return seen

    def has_timed_out(self, error):
        """With the default timeouts, a slow machine can take healthy daemons for dead (TROUBLESHOOTING.md)."""
        if not self.machine.is_cluster:
            return False
        if isinstance(error, CommandFailed):
            return any(text in str(error) for text in (*DOWN_MESSAGES, 'majority', 'not respond', 'timed out'))
        if error.errno != errno.EIO:
            return error.errno == errno.EHOSTDOWN
        return any(node['state'] == 'down' and self.machine.disk_of(node) in self.machine.plugged()
                   for node in self.machine.status()['nodes'])

    def despite_timeouts(self, read):
        def attempt():
            try:
                return [read()]
            except (OSError, CommandFailed) as error:
                if not self.has_timed_out(error):
                    raise Violation('acknowledged content cannot be read', error) from None
                self.say(f'a read timed out: {error}')
        return self.machine.wait_for('a read without a timeout', attempt)[0]

    def look(self):
        """Read everything. Return the modelled part."""
        seen = self.despite_timeouts(lambda: self.scan((f'inbox/{CARDS}', CARDS, *TOPS)))
        self.loose = {path: data for path, (_, data) in seen.items() if not is_modelled(path)}
        return {path: found for path, found in seen.items() if is_modelled(path)}

    def in_library(self):
        return {*self.model.contents().values(), *self.loose.values()}

    def trash_entries(self):
        listing = self.despite_timeouts(lambda: self.machine.on_mount('trash', 'ls', '--json'))
        return [entry for entry in json.loads(listing)['entries'] if entry['type'] == 'file']

    def await_agreement(self, other_mount):
        """Wait until the first mount has seen what another one has changed."""
        being_written = {path for file in self.writers.values() for path in self.model.names_of(file)}

        def view(mount):
            return [{path: found for path, found in seen.items() if path not in being_written}
                    for seen in (self.scan((CARDS, *TOPS), mount), self.scan_permissions(mount))]

        def agree():
            with contextlib.suppress(OSError):  # names disappear during the scan
                return view(other_mount) == view(self.machine.mount)
        if other_mount != self.machine.mount:
            self.machine.wait_for('both mounts to agree', agree)

    # ---- the promises ----

    def expect(self, kind, expected, is_also_right=lambda path, data: False):
        """Compare the library with {path: content}, and make the model follow the deviations that are allowed."""
        seen = self.look()
        for path in sorted({*expected, *seen}):
            data = seen[path][1] if path in seen else None
            if data != expected.get(path) and not is_also_right(path, data):
                raise Violation(kind, f'{path} has {describe(data)}, not {describe(expected.get(path))}')
        self.model.adopt(seen, self.held_files())

    def expect_release(self):
        """Call this before `trash release`: what is held can expire afterwards."""
        self.model.release(self.machine.day, self.in_library() | {file.before_open for file in self.writers.values()})

    def expect_after_crash(self, is_also_right=lambda path, data: False):
        files, self.has_crashed = self.model.files, True
        self.expect('a crash lost acknowledged content', self.model.contents(),
                    lambda path, data: path in files and files[path].may_survive_as(data) or is_also_right(path, data))

    def check_content(self):
        """Promise 1: acknowledged content reads back."""
        self.expect('the library differs from what was acknowledged', self.model.contents())
        for path, data in self.loose.items():
            if data not in self.model.known and not any(known.startswith(data) for known in self.model.known):
                raise Violation('the inbox changed a file', f'{path} has {describe(data)}')
        for descriptor, file in self.readers.items():
            data = self.despite_timeouts(lambda: descriptor.call('read'))
            if data != file.data:
                raise Violation('an open file reads wrong bytes', f'{describe(data)}, not {describe(file.data)}')

    def check_versions(self):
        """Promise 2: every acknowledged version is in the library or in the trash."""
        present = self.in_library() | {file.before_open for file in self.writers.values()}
        sizes = {entry['size'] for entry in self.trash_entries()}
        for data, version in self.model.owed.items():
            if data in present:
                version.last_day_in_library = self.machine.day
            elif len(data) not in sizes:
                raise Violation('a version is neither in the library nor in the trash',
                                f'{describe(data)} of {version.path}')

    def check_permissions(self):
        """An inode inherits its mode and ACLs, and keeps them until an operation says otherwise."""
        model, seen = self.model, self.despite_timeouts(self.scan_permissions)
        for path, (ino, found) in seen.items():
            expected, is_directory = model.permissions_by_ino.get(ino), path not in model.files
            if expected is None and path not in TOPS:
                expected = seen[os.path.dirname(path)][1].of_child(0o777 if is_directory else 0o644, is_directory)
            if model.returns_to_past and found in model.known_permissions:
                expected = found
            expected = model.expected_permissions.get(path, expected)
            if expected not in (None, found):
                raise Violation('a mode or an ACL is wrong', f'{path} has {found}, not {expected}')
        model.permissions = {path: found for path, (_, found) in seen.items()}
        model.permissions_by_ino.update(seen.values())
        model.known_permissions.update(model.permissions.values())
        model.expected_permissions, model.returns_to_past = {}, False

    def find_sum(self, folder):
        command = ['find', self.path(folder), '-type', 'f', '-printf', '%s\n']
        return sum(map(int, subprocess.run(command, capture_output=True, check=True).stdout.split()))

    def check_usage(self):
        """The usage of a folder with a limit is the sum that find computes."""
        if not self.has_limits or (self.machine.is_cluster and self.writers):  # Another mount may have their bytes.
            return
        for folder in json.loads(self.despite_timeouts(lambda: self.machine.on_mount('folder', '--json'))):
            if 'limit' in folder and folder['used_bytes'] != (found := self.find_sum(folder['path'])):
                raise Violation('the usage of a folder has drifted', f'{folder}, but find has {found}')

    def check_copied_permissions(self, path, copy):
        if self.has_acls and (found := read_permissions(copy)) != self.model.permissions[path]:
            raise Violation('a copy has another mode or ACL', f'{copy} has {found}, not {self.model.permissions[path]}')

    def name_snapshots(self):
        """Return the snapshots of the present state. If days have just passed, the last full hour is among them."""
        names = [os.readlink(self.path(f'{SNAPSHOTS}/now'))]
        if self.machine.day != self.checked_day:
            names.append(time.strftime('@GMT-%Y.%m.%d-%H.00.00', time.gmtime(self.machine.now())))
            if names[-1] not in os.listdir(self.path(SNAPSHOTS)):
                raise Violation('the snapshot of the last hour is not listed', names[-1])
        return names

    def check_snapshots(self):
        """A snapshot shows what the library had. Each step checks one earlier step, through one of the mounts."""
        self.checks += 1
        if not self.model.moments:
            return
        dice = random.Random(self.checks)
        moment, mount = dice.choice(self.model.moments), dice.choice(self.machine.mounts)
        for name in moment.snapshots:
            root = self.path(f'{SNAPSHOTS}/{name}', mount)
            # Only `now` makes writers keep a version. A file that was open then had its last committed content.
            unsure = moment.open_paths if name.startswith('now-') else moment.being_written
            has_history = bool if name.startswith('now-') else is_ordinary  # Only `now` has temporary files.
            seen = self.despite_timeouts(lambda: self.scan(TOPS, root, lambda path: not has_history(path) or (
                path in unsure and not name.startswith('now-'))))
            for path in sorted(filter(has_history, moment.open_paths & set(seen))):
                if moment.first_read.setdefault((name, path), seen[path][1]) != seen[path][1]:
                    raise Violation('a snapshot has changed', f'{name}/{path} has {describe(seen[path][1])}')
            for path in sorted(filter(has_history, {*seen, *moment.contents} - unsure)):
                data, expected = seen[path][1] if path in seen else None, moment.contents.get(path)
                if data != expected:
                    raise Violation('a snapshot differs from the history',
                                    f'{name}/{path} has {describe(data)}, not {describe(expected)}')
            for path, (_, found) in self.despite_timeouts(lambda: self.scan_permissions(root)).items():
                expected = moment.permissions.get(path)
                if has_history(path) and path not in moment.being_written and found != expected:
                    raise Violation('a snapshot has another mode or ACL', f'{name}/{path} has {found}, not {expected}')

    def check(self):
        self.check_content()
        self.model.note_additions()
        self.model.archives = {top: ino for top, ino in self.model.archives.items()
                               if os.path.isdir(self.path(top)) and os.stat(self.path(top)).st_ino == ino}
        self.check_versions()
        self.check_permissions()
        self.check_usage()
        self.check_snapshots()
        if used := self.machine.used_mount_points():
            raise Violation('a node was created on the mount point of a missing disk', used[0])
        snapshots, self.checked_day = self.despite_timeouts(self.name_snapshots), self.machine.day
        self.model.note_step(self.machine.now(), self.machine.day, bool(self.writers), snapshots)

    def recover_from(self, error, before):
        """An operation has failed. If that is allowed, each path is as before, or on its way to the intended state."""
        lacks_space = self.was_metadata_full and (isinstance(error, CommandFailed) or error.errno == errno.ENOSPC)
        if not lacks_space and not self.has_timed_out(error):
            raise Violation('an operation failed without a reason', error)
        self.say(f'failed, as it may: {error}')
        self.machine.system.free()
        self.abandon_all()
        self.machine.kill_all()  # so that the operation cannot finish later
        self.start()
        after = self.model.contents()
        self.expect_after_crash(lambda path, data: data == before.get(path) or
                                data is not None and after.get(path, b'').startswith(data))
        self.model.expected_permissions = dict.fromkeys(self.despite_timeouts(self.scan_permissions))
        self.model.forget_history()
