"""One run: the host, the ledger, and what the administrator knows. It keeps the ledger in step with the host."""
import collections
import contextlib
import json
import os
import random
import time
from dataclasses import dataclass, field

import sandbox
from census import Census
from host import Host
from ledger import Intent, Ledger, Library

MIB = 1 << 20
INLINE_BYTES, CHUNK_BYTES = 65536, 4 * MIB
LOW_SPACE_BYTES = 300 * MIB  # The trash yields below 256 MiB.
OUTPUT_LINES = 8
PLAUSIBLE_PAUSE_S = 35 * 86400
NOTICE_S = 86400
RECENT_PATHS = 4
READABLE_STATES = ('ok', 'degraded')


@dataclass
class Setup:
    """How the administrator mounts a library."""
    mountpoint: str
    data: str  # DATA, or the directory of a cluster
    disks: list = field(default_factory=list)  # the values of --disk
    is_cluster: bool = False
    is_encrypted: bool = False


class Scene:
    def __init__(self, settings):
        self.settings, self.catalog = settings, settings.catalog
        self.began = time.monotonic()
        self.host, self.ledger = Host(settings), Ledger()
        self.contents = {}  # size: bytes
        self.setups = []  # The first is the main library.
        self.last_setups = {}  # library: how it was last mounted, also by mistake
        self.member_paths = {}  # library: {node id: path}, as `status` last listed them
        self.is_assured = {}  # library: whether `status` last said that everything can be read
        self.library_by_mount_id = {}
        self.keys = []  # the key files that the user has not discarded
        self.nightly_calls, self.backlog = [], []  # Calls; the backlog is the advice that is not pasted yet
        self.pasted = collections.Counter()
        self.seen_paths = set()  # of all files that a library has had
        self.old_copies = []
        self.outage_steps_left = self.clock_set_at = 0
        self.replaces_taken_names = self.has_had_wrong_clock = False
        self.unfinished_intent = self.last_trash = None
        self.lacks_trash = False
        self.recent_paths = collections.deque(maxlen=RECENT_PATHS)  # where the latest steps have changed something
        self.is_strict = False
        self.has_failed_remedy = False
        self.transcript, self.met_faults = [], set()
        self.attempts, self.successes = collections.Counter(), collections.Counter()
        self.census = None
        self.observe()

    @property
    def main(self):
        return self.setups[0]

    def say(self, text):
        self.transcript.append(text)
        if self.settings.verbose:
            print(f'{time.monotonic() - self.began:5.1f} {text}')

    def say_output(self, result):
        lines = result.output.splitlines()
        if len(lines) > OUTPUT_LINES:
            lines[OUTPUT_LINES // 2:-OUTPUT_LINES // 2] = ['...']
        for line in lines + ([f'[exit {result.code}]'] if result.code else []):
            self.say('    ' + line[:400])

    def avoids(self, fault):
        """Call it where a known fault would show. Return whether its switch is on."""
        self.met_faults.add(fault)
        return fault in self.settings.avoid

    def new_content(self, dice, has_chunks=False):
        """Its size is odd, which that of an interrupted copy is not."""
        kind = 'chunks' if has_chunks else dice.choices(('inline', 'video', 'other', 'chunks'), (2, 2, 5, 1))[0]
        start = self.settings.video if kind == 'video' else b''
        low, high = {'inline': (5000, INLINE_BYTES), 'chunks': (CHUNK_BYTES, 2 * CHUNK_BYTES + MIB)}.get(
            kind, (len(start) + INLINE_BYTES, len(start) + 5 * INLINE_BYTES))
        size = dice.randrange(low, high - 1) | 1
        while size in self.contents:
            size += 2
        self.contents[size] = start + random.Random(size).randbytes(size - len(start))
        return self.contents[size]

    # ---- running commands ----

    def run(self, words, patience_s=None, interruption=None, hurry_after_s=0.6):
        self.say('$ ' + ' '.join(words))
        self.recent_paths += [word for word in words if word.count('/') > 2 and word.startswith('/mnt/')][:2]
        result = self.host.run(words, patience_s or self.settings.user_patience, interruption, hurry_after_s)
        self.say_output(result)
        return result

    def run_patiently(self, words):
        return self.run(words, self.settings.patience, hurry_after_s=self.hurry_after_s())

    @contextlib.contextmanager
    def strictly(self):
        """Inside, the clocks keep their pace, so that what must succeed does so even on a slow machine."""
        self.is_strict = True
        yield
        self.is_strict = False

    def hurry_after_s(self):
        return self.settings.patience / 2 if self.is_strict else 1.5

    def mount_of(self, setup):
        return next((mount for mount in self.census.mounts if mount.path == setup.mountpoint), None)

    def mount_for(self, call):
        """Return the mount that a command acts on, or None."""
        named = [self.census.mount_of(path) for path in [call.value('--mount') or '', *call.paths()]]
        return next(filter(None, named), None) or (self.census.mounts[0] if len(self.census.mounts) == 1 else None)

    def key_options(self, setup):
        return [('--key-file', self.keys[-1])] if setup.is_encrypted else []

    # ---- keeping the ledger ----

    def observe(self, intent=None, was_interrupted=False):
        """Take a census after a step. A mount may finish an interrupted step later, so its intent counts twice."""
        intents = [self.with_inbox(intent) for intent in (intent or Intent(), self.unfinished_intent) if intent]
        self.unfinished_intent = intent if was_interrupted else None
        self.host.set_clocks(2, 2)
        listed_before = {mount.number for mount in self.census.mounts if mount.is_listed} if self.census else set()
        videos_before = set(self.census.videos if self.census else ())
        with self.host.hurried(self.hurry_after_s()):
            self.census = Census(self.host, self.contents, self.ledger.copies, self.library_by_mount_id)
        mounts, ledger = self.census.mounts, self.ledger
        self.library_by_mount_id = {mount.number: mount.library for mount in mounts}
        for mount in mounts:
            ledger.libraries.setdefault(mount.library, Library())
        ledger.now = self.host.now()
        ledger.record(intents, self.census.listings,
                      {mount.library for mount in mounts if mount.has_deletion_hold()},
                      {mount.library for mount in mounts if mount.is_listed and mount.number not in listed_before})
        for mount in mounts:
            self.note_mount(mount)
        self.weaken_claims()
        self.seen_paths |= {path for path in self.census.videos if self.census.mount_of(path)}
        changed = sorted(videos_before ^ set(self.census.videos))
        self.recent_paths += changed if len(changed) <= RECENT_PATHS else []
        while ledger.remarks:
            self.say('    # ' + ledger.remarks.pop(0))

    def has_lost_content(self):
        """Whether a content that is owed is in no listing. Older metadata in a deletion hold may not list its trash."""
        for mount in self.census.mounts:
            expected, trash = self.ledger.left_to_trash(mount.library), mount.status.get('trash')
            if expected and mount.is_listed and not mount.has_deletion_hold() and (expected, trash) != self.last_trash:
                self.last_trash = expected, trash
                entries = self.trash_entries(mount.path)
                self.lacks_trash |= entries is not None and not expected <= {entry.get('size') for entry in entries}
        return self.lacks_trash or bool(self.ledger.vanished())

    def trash_entries(self, mountpoint):
        words = ['vstackfs', 'trash', 'ls', '--json', '--mount', mountpoint]
        result = self.host.run(words, self.settings.patience, hurry_after_s=self.hurry_after_s())
        with contextlib.suppress(ValueError, KeyError):
            return json.loads(result.output)['entries']
        return None

    def with_inbox(self, intent):
        """A file that the last census saw in the inbox may have been published before the step."""
        aims = list(intent.aims)
        for aim in (aim for aim in intent.aims if aim.store in self.ledger.libraries):
            aims.append(aim._replace(path=os.path.join('inbox', aim.path).rstrip('/')))
            if self.replaces_taken_names and sandbox.is_within(aim.path, 'inbox'):
                aims.append(aim._replace(path=''))
        return Intent(aims, intent.newer_than, intent.is_final, intent.is_by_hand, intent.mirror)

    def stated_tolerance(self, mount, status):
        """Return the number of disks that a report allows to lose, or None. It cannot know of the latest accident."""
        if status.get('state') not in READABLE_STATES or 'chunks_counted_s_ago' in status:
            return None
        # The cluster file may be that of a new library, if the user has moved the directory away and run `up`.
        paths, present = mount.node_paths(), {node.path for node in self.census.nodes_of(mount.library)}
        counted = [paths.get(node['id'], '') for node in status.get('nodes', []) if node['state'] != 'down']
        unnoticed = [path for path in counted if path not in present and not self.census.mount_of(path)]
        return status.get('tolerates', {}).get('disks', 0) - len(unnoticed)

    def note_mount(self, mount):
        ledger, store = self.ledger, mount.library
        library, stated = ledger.libraries[store], self.stated_tolerance(mount, mount.status)
        library.directories = mount.directories
        self.member_paths[store] = mount.node_paths() or self.member_paths.get(store, {})
        self.last_setups[store] = Setup(mount.path, os.path.dirname(mount.cluster_file or mount.data + '/'),
                                        is_cluster=bool(mount.cluster_file))
        self.is_assured[store] = stated is not None
        if stated is None:
            library.tolerance = min(library.tolerance, 0)
        elif ledger.contents_in(store, lambda copy: copy.is_nameless):  # The report does not count these files.
            library.tolerance = min(library.tolerance, max(stated, 0))
        else:
            library.tolerance = max(stated, 0)
        ledger.enforce_budget(store)
        if mount.status.get('metadata_copy_lag_ms') == 0:
            for place in self.census.listings.get(store, ()):
                ledger.copies[place].is_logged = True
        if library.has_damaged_metadata:
            ledger.forfeit_unlogged(store)
        if mount.status.get('space', {}).get('room_bytes', 0) < LOW_SPACE_BYTES:
            ledger.drop_timed_claims(store)

    def weaken_claims(self):
        """The trash yields on full disks."""
        if any(disk.is_half_full() for disk in self.host.plugged()):
            self.ledger.drop_claims(lambda claim: claim.store in self.ledger.libraries and not claim.is_held)
        # The manual says that a clock which stays ahead counts in the end.
        if 0 < self.host.clock_error_s <= PLAUSIBLE_PAUSE_S and self.host.now() - self.clock_set_at >= NOTICE_S:
            self.ledger.drop_claims(lambda claim: not claim.is_held)

    def await_log(self):
        """Give the mounts a moment to write their last changes to the nodes."""
        def is_logged():
            self.observe()
            return all(mount.status.get('metadata_copy_lag_ms') == 0 for mount in self.census.mounts)
        self.host.pause(12, is_logged)

    # ---- damage ----

    def note_destroyed(self, disk, is_silent=False):
        """The nodes on a disk are lost, or partly lost in a way that `status` cannot see."""
        for store, library in self.ledger.libraries.items():
            paths = [node.path for node in self.census.nodes_of(store)] + list(self.member_paths[store].values())
            if any(self.disk_name_of(path) == disk for path in paths):
                if is_silent:
                    library.tainted_disks.add(disk)
                else:
                    library.tainted_disks.discard(disk)
                    library.tolerance -= 1
                self.ledger.enforce_budget(store)

    def note_metadata_loss(self, is_silent=False):
        for store, library in self.ledger.libraries.items():
            library.has_damaged_metadata |= is_silent
            self.ledger.rewind(store)
            self.ledger.forfeit_unlogged(store)
            if not self.is_assured[store]:
                self.ledger.forfeit(store, self.ledger.contents_in(store), 'status had promised nothing')
                self.ledger.drop_claims(lambda claim: claim.store == store)

    def disk_name_of(self, path):
        disks = [disk for disk in self.host.disks if sandbox.is_within(path, disk.path)]
        return max(disks, key=lambda disk: len(disk.path)).name if disks else None

    def budget(self):
        return min((library.budget() for library in self.ledger.libraries.values()), default=0)
