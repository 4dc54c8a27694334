"""The three laws. Each check kills V-Stack first, so that no cache can stand in for the disks."""
import contextlib
import glob
import json
import os
import re
import time
from dataclasses import replace
from pathlib import Path

import accidents
import administrator
import sandbox
from administrator import call_of
from census import Census, Mount, has_content, read_json, walk
from ledger import DAY_S
from machine import Violation
from scene import Setup

MIRROR_DAYS = 9  # after the trash has expired
LATER_DAYS = 40  # after the kept files of a mirror have expired, too
REPAIR_S = 70  # for repair, expiry and garbage collection to run
RESCUE = '/var/lib/rescue'
UNCOVERED = '/var/lib/uncovered'
CRASH = re.compile(r'(the worker crashed|assertion ".*" failed).*')


class Search:
    """Looks for contents everywhere, with the remedies of the manual. It takes no census for the ledger."""

    def __init__(self, scene, contents):
        self.scene, self.missing = scene, set(contents)
        self.attempts = 0

    def run(self, name, *operands, options=()):
        return self.scene.run_patiently(call_of(self.scene, name, *operands, options=options).words())

    def read_tree(self, root):
        with contextlib.suppress(OSError), self.scene.host.hurried(self.scene.hurry_after_s()):
            for path, found in walk(root):
                if found.st_size in self.missing and has_content(f'{root}/{path}', self.scene.contents[found.st_size]):
                    self.missing.remove(found.st_size)

    def read_plain_disks(self):
        for disk in self.scene.host.plugged():
            self.read_tree(disk.view)

    def trash_entries(self, mountpoint):
        entries = self.scene.trash_entries(mountpoint) or []
        return sorted((entry for entry in entries if entry.get('size') in self.missing), key=lambda e: -e['time_s'])

    def count_versions(self, mountpoint, path):
        return sum(entry['path'] == path for entry in self.scene.trash_entries(mountpoint) or [])

    def read_library(self, mountpoint):
        """See docs/guide/TRASH.md, "Restoring an older version"."""
        self.read_tree(mountpoint)
        for entry in self.trash_entries(mountpoint) if self.missing else []:
            for _ in range(self.count_versions(mountpoint, entry['path'])):
                if entry['size'] in self.missing:
                    self.run('trash restore', f'{mountpoint}/{entry["path"]}')
                    self.read_tree(mountpoint)
            if entry['size'] in self.missing:
                self.read_tree(f'{mountpoint}/.vstack/snapshots/{snapshot_before(entry)}')
            if entry['size'] in self.missing:
                self.run('undo', mountpoint, options=[('--since', f'@{entry["time_s"]}')])
                self.read_tree(mountpoint)

    def with_each_key(self, run):
        """Return the first result that is not about a missing or wrong key."""
        keys = [[('--key-file', key)] for key in reversed(self.scene.keys)]
        for options in keys + [[]] if self.scene.main.is_encrypted else [[]] + keys:
            result = run(options)
            if result.code == 0 or not re.search(r'\bkey\b(?!-file /)|passphrase|encrypted', result.output):
                break
        return result

    def check_hidden_nodes(self, mountpoint, paths):
        """`status` must name the mount that hides each of these nodes, and must not advise replacing them."""
        status = json.loads(self.run('status', options=[('--json', None), ('--mount', mountpoint)]).output)
        remedies = [remedy for problem in status.get('problems', []) for remedy in problem['remedies']]
        to_replace = {remedy['node'] for remedy in remedies if remedy.get('action') == 'replace'}
        places = Mount(mountpoint, '', '', status, cluster_file=status.get('cluster')).node_paths()
        named = {places[node['id']] for node in status['nodes'] if 'hidden_by' in node and node['id'] not in to_replace}
        if mistaken := paths - named:
            raise Violation('status takes a hidden node for a failed disk', ', '.join(sorted(mistaken)))

    def read_from(self, setup, hidden_paths=()):
        """Mount a library, and read it. Return whether it could be mounted."""
        self.scene.host.kill_all()
        self.attempts += 1
        mountpoint = f'/mnt/rescue{self.attempts}'
        os.makedirs(mountpoint, exist_ok=True)
        call = administrator.start_call(self.scene, replace(setup, mountpoint=mountpoint))
        result = self.with_each_key(lambda key: self.run(call.name, mountpoint, options=call.options + key))
        if result.code == 0:
            self.read_library(mountpoint)
            if hidden_paths:
                self.check_hidden_nodes(mountpoint, hidden_paths)
        self.scene.host.kill_all()
        return result.code == 0

    def read_from_other_paths(self, setup, nodes):
        """See docs/operations/DISK_FAULTS.md, "A mounted disk hides a node". The cluster gets its paths back."""
        if not setup.is_cluster:
            self.read_from(replace(setup, disks=[node.path for node in nodes]))
            return
        moves = {node.path: other.path for node in self.scene.census.nodes for other in nodes
                 if node.uuid == other.uuid and sandbox.is_within(other.path, UNCOVERED)}
        move_cluster_nodes(setup, moves)
        self.read_from(setup)
        move_cluster_nodes(setup, {new: old for old, new in moves.items()})

    def rebuild(self, nodes, remedy):
        """Build new metadata from the nodes, and read it. Return None, or why that failed."""
        self.attempts += 1
        data = f'{RESCUE}{self.attempts}'
        os.makedirs(data, exist_ok=True)
        if remedy == 'recover':
            options = [('--yes', None), ('--force', None), ('--data', data), *(('--disk', node.path) for node in nodes)]
        else:
            options = [('--into', data + '/meta'), *(('--from', node.path) for node in nodes)]
        options += self.scene.host.bucket_options() if any(not node.disk for node in nodes) else []
        result = self.with_each_key(lambda key: self.run(remedy, options=options + key))
        if not os.path.isdir(data + '/meta'):
            return f'{remedy}: {result.output}'
        disks = [node.path for node in nodes] if remedy == 'salvage' else []  # `recover` records where they are.
        return None if self.read_from(Setup('', data, disks)) else f'{remedy} built metadata that cannot be mounted'

    def remedies(self):
        """Releases before 1.1 have `recover` only for clusters from `setup`."""
        return ['recover', 'salvage'] if '--yes' in self.scene.catalog['recover'].options else ['salvage']

    def rebuild_with_remedies(self, nodes, must_work):
        nodes = [node for node in nodes if not is_covered(self.scene, node)]  # as the refusal of `recover` advises
        for remedy in self.remedies():
            failure = self.missing and self.rebuild(nodes, remedy)
            if failure and must_work:
                raise Violation('a documented remedy aborts', failure)

    def read_uncovered(self, library, nodes):
        with contextlib.ExitStack() as stack:
            nodes = [stack.enter_context(uncovered(self.scene, node)) for node in nodes]
            setup = self.scene.last_setups.get(library)
            if setup:
                self.read_from_other_paths(setup, nodes)
            if self.missing:
                self.rebuild(nodes, self.remedies()[0])

    def everywhere(self):
        scene = self.scene
        scene.host.kill_all()
        self.read_plain_disks()
        for setup in scene.last_setups.values():
            if self.missing:
                self.read_from(setup)
        census = Census(scene.host, {}, {}, {})
        for store, library in scene.ledger.libraries.items():
            nodes = originals(scene, census.nodes_of(store))
            has_debts = bool(self.missing & scene.ledger.contents_in(store) - library.forfeited)
            if nodes:
                self.rebuild_with_remedies(nodes, must_work=has_debts and scene.is_assured[store])
            if self.missing and any(is_covered(scene, node) for node in nodes):
                self.read_uncovered(store, nodes)
        for directory in sorted(census.metadata):
            if self.missing:
                self.attempts += 1
                os.makedirs(f'{RESCUE}{self.attempts}', exist_ok=True)
                accidents.copy_directory(directory, f'{RESCUE}{self.attempts}/meta')
                self.read_from(Setup('', f'{RESCUE}{self.attempts}'))
        return self.missing


def move_cluster_nodes(setup, moves):
    path = Path(setup.data, 'cluster.json')
    members = read_json(path)
    for node in members.get('nodes', []):
        node['data'] = moves.get(node['data'], node['data'])
    if members:
        path.write_text(json.dumps(members))


def snapshot_before(entry):
    """Releases before 1.1 do not name the snapshot of a trash entry, so try the last full minute."""
    return entry.get('snapshot') or time.strftime('@GMT-%Y.%m.%d-%H.%M.00', time.gmtime(entry['time_s'] - 1))


@contextlib.contextmanager
def uncovered(scene, node):
    """Yield the node with a path that no mount hides."""
    if not is_covered(scene, node):
        yield node
        return
    source, target = scene.host.disk(node.disk).path, f'{UNCOVERED}/{node.uuid}'
    scene.say(f'$ mount --bind {source} {target}')
    os.makedirs(target, exist_ok=True)
    sandbox.mount(source, target, flags=sandbox.MS_BIND)
    try:
        yield node._replace(path=target + node.path.removeprefix(source))
    finally:
        sandbox.checked(sandbox.libc.umount2(target.encode(), sandbox.MNT_DETACH))


def originals(scene, nodes):
    """Of the copies of one node, take the one that was in use."""
    in_use = {path for members in scene.member_paths.values() for path in members.values()}
    by_uuid = {node.uuid: node for node in sorted(nodes, key=lambda node: (node.path in in_use, node.path))}
    return sorted(by_uuid.values())


def describe(scene, contents):
    def last_seen(content):
        places = scene.ledger.places_of(content)
        claims = [f'{"held" if claim.is_held else "kept"} in {claim.store[:8]}' for claim in scene.ledger.claims
                  if claim.content == content and content not in scene.ledger.owed]
        return ', '.join([f'{place.store[:8]}:{place.path}' for place in places] + claims) or 'not listed'
    return '; '.join(f'{content} ({last_seen(content)})' for content in sorted(contents))


def check_logs():
    for path in glob.glob('/var/**/*[a-z]*.log', recursive=True):
        with contextlib.suppress(OSError), open(path, errors='replace') as log:
            if crash := CRASH.search(log.read()):
                raise Violation('a process crashed', f'{path}: {crash.group()}')


def check_reachable(scene, contents, when):
    """Law 1."""
    scene.say(f'# searching for {len(contents)} contents, {when}')
    if missing := Search(scene, contents).everywhere():
        raise Violation('content is lost', f'{when}: {describe(scene, missing)}')
    check_logs()


def due_after(scene, days):
    return scene.ledger.due(scene.ledger.now + days * DAY_S)


def boot(scene):
    """Life goes on, so each library gets a new file."""
    for setup in scene.setups:
        os.makedirs(setup.mountpoint, exist_ok=True)
        if scene.run_patiently(administrator.start_call(scene, setup).words()).code == 0:
            with contextlib.suppress(OSError), scene.host.hurried(0.6), open(setup.mountpoint + '/later', 'xb') as file:
                file.write(bytes(range(256)) * 1024)


def pass_days(scene, days, busy_s):
    scene.say(f'# {days} days pass')
    scene.host.run_for(days * DAY_S)
    for call in scene.nightly_calls:
        scene.run(call.words())
    scene.host.pause(busy_s)


def check_future(scene):
    """Each claim is checked shortly before it ends, and everything else when all claims have ended."""
    lasting = due_after(scene, LATER_DAYS)
    if expiring := due_after(scene, 0) - lasting:
        with scene.host.experiment():
            check_reachable(scene, expiring, 'now')
    boot(scene)
    pass_days(scene, 1, busy_s=4)
    pass_days(scene, MIRROR_DAYS - 1, busy_s=4)
    in_mirrors = Search(scene, due_after(scene, MIRROR_DAYS) - lasting)
    in_mirrors.read_plain_disks()
    if in_mirrors.missing:
        scene.host.pause(REPAIR_S)
        with scene.host.experiment():
            check_reachable(scene, in_mirrors.missing, f'after {MIRROR_DAYS} days')
        boot(scene)
    pass_days(scene, LATER_DAYS - MIRROR_DAYS, busy_s=REPAIR_S)
    check_reachable(scene, lasting, f'after {LATER_DAYS} days')


def check_remedies(scene):
    """Law 3, after a remedy has failed for the administrator: with the right operands it must work."""
    if scene.host.pids() or len(scene.host.plugged()) < len(scene.host.disks) or scene.host.is_bucket_down:
        return
    for store, library in scene.ledger.libraries.items():
        nodes = originals(scene, scene.census.nodes_of(store))
        contents = scene.ledger.contents_in(store, lambda copy: copy.is_logged) - library.forfeited
        if nodes and contents and scene.is_assured[store]:
            with scene.host.experiment(), scene.strictly():
                scene.host.system.free()
                Search(scene, contents).rebuild_with_remedies(nodes, must_work=True)


# ---- fault tolerance ----

def stated_tolerances(scene, mount):
    """Return {content: how many disks may fail}, by `status` and by `safe`, whose plain "yes" means at least one."""
    reports = [mount.status]
    if mount.cluster_file:
        output = scene.host.run(['vstackfs', 'status', '--json', '--cluster', mount.cluster_file], 10).output
        with contextlib.suppress(ValueError):
            reports.append(json.loads(output))
    stated = [scene.stated_tolerance(mount, report) for report in reports]
    if stated[0] is None and stated[-1] is None:
        return {}
    disks = max(number for number in stated if number is not None)
    is_current = stated[0] == mount.status.get('tolerates', {}).get('disks')
    trusts_safe = is_current and disks == 0
    tolerances = {}
    for place in scene.census.listings[mount.library]:
        if scene.ledger.copies[place].is_logged and not scene.ledger.is_forfeited(place):
            tolerances[place.content] = disks
            with contextlib.suppress(OSError):
                if trusts_safe and os.getxattr(f'{mount.path}/{place.path}', 'user.vstack.durable') == b'yes':
                    tolerances[place.content] = 1
    return tolerances


def is_covered(scene, node):
    """A disk was mounted over its directory. The running mount still uses it, but no new process can open it."""
    if sandbox.is_within(node.path, UNCOVERED):
        return False
    on_top = scene.disk_name_of(node.path) if node.disk else None
    return on_top != node.disk and any(disk.name == on_top for disk in scene.host.plugged())


def check_tolerance(scene, dice):
    """Law 2: without as many disks as were stated, every file can be read; without the metadata too, recovered."""
    scene.host.set_bucket_down(False)
    scene.await_log()
    mounts = [mount for mount in scene.census.mounts if mount.is_listed]
    if not mounts:
        return
    mount = dice.pick(mounts, key=lambda mount: mount.path)
    with scene.host.hurried(0.6):
        tolerances = stated_tolerances(scene, mount)
    library = scene.ledger.libraries[mount.library]
    nodes = [node for node in scene.census.nodes_of(mount.library) if node.path in mount.node_paths().values()]
    setup, tainted = scene.last_setups[mount.library], set(library.tainted_disks)
    hidden = [node for node in nodes if is_covered(scene, node)]
    count = max(tolerances.values(), default=-1)
    if count < len(tainted):
        return
    weights = [node.disk for node in nodes if node.disk and node.disk not in tainted]
    victims = list(dict.fromkeys([*tainted, *dice.sample(weights, len(weights))]))[:count]
    contents = [content for content, disks in tolerances.items() if disks == count]
    with scene.host.experiment(), contextlib.ExitStack() as views:
        scene.say(f'# V-Stack is killed, and the nodes on {victims} are deleted')
        scene.host.system.free()
        for node in nodes:
            if node.disk in victims:
                delete_files(scene, node.disk, node.path, '*')
        survivors = [views.enter_context(uncovered(scene, node)) for node in nodes if node.disk not in victims]
        if not library.has_damaged_metadata and not set(victims) & set(scene.census.metadata.values()):
            search = Search(scene, contents)
            hidden_paths = {node.path for node in hidden if node.disk not in victims}
            search.read_from(setup, hidden_paths)
            if search.missing and hidden_paths:
                search.read_from_other_paths(setup, survivors)
            if search.missing:
                raise Violation('the stated fault tolerance is false', f'{count}: {describe(scene, search.missing)}')
        scene.say('# the metadata is deleted, too')
        for directory, disk_name in scene.census.metadata.items():
            delete_files(scene, disk_name, directory, '**/*')
        search = Search(scene, contents)
        if survivors:
            search.rebuild_with_remedies(survivors, must_work=True)
        if search.missing:
            raise Violation('the stated fault tolerance is false without the metadata',
                            f'{count}: {describe(scene, search.missing)}')


def delete_files(scene, disk_name, directory, pattern):
    """Use the disk's own view, because another disk may be mounted at the same path."""
    disk = scene.host.disk(disk_name)
    for path in list(Path(disk.view, os.path.relpath(directory, disk.path)).glob(pattern)):
        with contextlib.suppress(OSError):
            path.unlink()


def check_all(scene, dice):
    with scene.strictly():
        check_logs()
        check_tolerance(scene, dice)
        scene.host.kill_all()
        accidents.set_clock_error(scene, 0)
        accidents.return_disks(scene)
        check_future(scene)
