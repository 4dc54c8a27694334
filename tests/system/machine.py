"""The product on its disks, with default settings: an embedded mount, or a local cluster with two mounts."""
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import ssl
import struct
import subprocess
import time
import urllib.request

import node_files
from bucket import Bucket
from disk import Disk, run

GIB = 1 << 30
DAY_S = 86400
VARIANTS = ('encrypted', 'bucket', 'only-bucket', 'btrfs', 'small-files')
CRASH = re.compile(r'.*(the worker (crashed|exited)|[Aa]ssertion).*')


class Violation(Exception):
    """A broken promise. `kind` stays the same while a sequence is shortened."""

    def __init__(self, kind, detail):
        super().__init__(f'{kind}: {detail}')
        self.kind = kind


class CommandFailed(Exception):
    pass


class Machine:
    def __init__(self, directory, settings):
        self.directory, self.settings = directory, settings
        self.mount = directory + '/mnt'
        self.mounts = [self.mount]
        self.disks = []
        self.system = None  # the disk of the metadata
        self.bucket = None
        self.offsite = None  # the bucket of a mirror
        self.has_disks = 'only-bucket' not in settings.variants
        self.creation_options = ['--encrypt'] if 'encrypted' in settings.variants else []
        self.disks_made = self.day = 0
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith(('VSTACK_', 'AWS_')) and not name.lower().endswith('_proxy')}
        self.environment.update(LD_PRELOAD=settings.clock_library, SHIFTED_CLOCK_FILE=directory + '/clock')
        self.environment['VSTACK_SMART_DIR'] = directory + '/smart'
        self.environment['ASAN_OPTIONS'] = os.environ.get('ASAN_OPTIONS', '') + ':verify_asan_link_order=0'

    def create(self):
        os.makedirs(self.directory)
        run('mount', '-t', 'tmpfs', 'model', self.directory)
        with open(self.directory + '/clock', 'wb') as clock:
            clock.write(bytes(8))
        for path in self.mounts:
            os.mkdir(path)
        self.system = Disk(self.directory, 'system', 2 * GIB)
        self.data = self.system.path + '/vstack'
        if 'small-files' in self.settings.variants:  # They go to the nodes when half of this disk is used.
            run('fallocate', '-l', str(GIB), self.system.path + '/ballast')
            run('sync', '--file-system', self.system.path)
        for _ in range(5 if self.has_disks else 0):
            self.new_disk()
        if 'encrypted' in self.settings.variants:  # Every command finds the key as a credential of systemd.
            self.environment['CREDENTIALS_DIRECTORY'] = self.directory
            with open(os.open(self.directory + '/vstack.key', os.O_WRONLY | os.O_CREAT, 0o600), 'w') as key:
                key.write('correct horse battery')
        if 'bucket' in self.settings.variants or not self.has_disks:
            self.bucket = Bucket(self.directory, self.environment)
        self.create_library()

    def destroy(self):
        if not os.path.ismount(self.directory):
            return
        self.kill_all()
        for bucket in filter(None, (self.bucket, self.offsite)):
            bucket.stop()
        run('umount', '--lazy', self.directory)
        os.rmdir(self.directory)

    # ---- commands ----

    def execute(self, *arguments, timeout=None):
        return subprocess.run([self.settings.programs + '/vstackfs', *arguments], env=self.environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, errors='replace',
                              timeout=timeout)

    def command(self, *arguments):
        result = self.execute(*arguments)
        if result.returncode != 0:
            raise CommandFailed(f'vstackfs {" ".join(arguments)}: {result.stdout}{result.stderr}')
        return result.stdout

    def interrupt(self, arguments, seconds):
        """Kill a command unless it finishes in time."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.execute(*arguments, timeout=seconds)

    def on_mount(self, *arguments):
        return self.command(*arguments, '--mount', self.mount)

    def accepts(self, *arguments):
        """Run a command that may refuse."""
        return self.execute(*arguments, '--mount', self.mount).returncode == 0

    def status(self):
        """Return a report that lists the nodes. A slow machine can give one without them."""
        def report():
            status = json.loads(self.execute('status', '--json', '--mount', self.mount).stdout or '{}')
            return status if status.get('nodes') and status['state'] != 'down' else None
        return self.wait_for('a status', report)

    def wait_for(self, what, condition, detail=lambda: '', extra_s=0):
        deadline, pause = time.monotonic() + self.settings.patience + extra_s, 0.02
        while not (result := condition()):
            if time.monotonic() > deadline:
                raise Violation(f'waited in vain for {what}', detail())
            time.sleep(pause)
            pause = min(pause * 1.3, 0.5)
        return result

    # ---- time ----

    def now(self):
        return time.time() + self.day * DAY_S

    def pass_days(self, days, is_running):
        """The trash expires only what a mount has seen a day earlier, so it is woken on each day."""
        for _ in range(days):
            self.day += 1
            with open(self.directory + '/clock', 'r+b') as clock:
                clock.write(struct.pack('qqq', self.day * DAY_S, 0, self.day * DAY_S))
            if is_running:
                self.execute('trash', 'config', '--mount', self.mount)

    # ---- disks ----

    def new_disk(self):
        self.disks_made += 1
        file_system = 'btrfs' if 'btrfs' in self.settings.variants else ('xfs', 'ext4')[self.disks_made % 2]
        self.disks.append(Disk(self.directory, f'disk{self.disks_made}', GIB, file_system=file_system))
        return self.disks[-1]

    def erase(self, disk):
        self.disks.remove(disk)
        disk.erase()

    def plugged(self):
        return [disk for disk in self.disks if disk.is_plugged]

    def disk_of(self, node):
        return next((disk for disk in self.disks if disk.path == node.get('data', node.get('path'))), None)

    @staticmethod
    def is_bucket(node):
        return node.get('data', node.get('path', '')).startswith('s3')

    def sources(self, option):
        """Return the arguments that name all nodes that are present."""
        words = [word for disk in self.plugged() for word in (option, disk.path)]
        return words + ([option, *self.bucket.words] if self.bucket else [])

    def fragments(self):
        """Return {(node, chunk, fragment): checksum}. The library must be stopped."""
        nodes = {disk.name: node_files.fragments(disk.path) for disk in self.plugged()}
        if self.bucket:
            nodes['bucket'] = self.bucket.fragments()
        found = {(name, *key): checksum for name, node in nodes.items() for key, checksum in node.items()}
        if not found:
            raise Violation('the nodes have no fragments', list(nodes))
        return found

    def node_of(self, disk):
        return next((node for node in self.status()['nodes'] if self.disk_of(node) is disk), None)

    def add_node(self):
        disk = self.new_disk()
        self.on_mount('node', 'add', disk.path)
        return disk

    def clear_faults(self, disk):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(disk.path + '/faults')

    def used_mount_points(self):
        """Return the mount points that are not empty although their disk is missing."""
        return [path for path in glob.glob(self.directory + '/disk*[0-9]')
                if not os.path.ismount(path) and os.listdir(path)]

    @contextlib.contextmanager
    def experiment(self):
        """Whatever happens inside is taken back. The library is stopped before and after."""
        plugged = [self.system, *self.plugged()]
        for disk in plugged:
            disk.free()
            disk.save_image('.saved')
        if self.bucket:
            self.bucket.save()
        yield
        self.check_logs()
        self.kill_all()
        self.detach_mounts()
        for disk in plugged:
            if disk.is_plugged:
                disk.detach()
            disk.load_image('.saved')
            disk.plug()
        if self.bucket:
            self.bucket.load()

    # ---- processes ----

    def pids(self):
        mark = f'SHIFTED_CLOCK_FILE={self.directory}/clock'.encode()
        found = []
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with contextlib.suppress(OSError):
                if os.readlink(f'/proc/{pid}/exe').startswith(self.settings.programs + '/'):
                    with open(f'/proc/{pid}/environ', 'rb') as environment:
                        found += [int(pid)] if mark in environment.read().split(b'\0') else []
        return found

    @staticmethod
    def send(pids, number):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    @staticmethod
    def thread_states(pids):
        states = ''
        for path in (path for pid in pids for path in glob.glob(f'/proc/{pid}/task/*/stat')):
            with contextlib.suppress(OSError, IndexError), open(path) as stat:
                states += stat.read().rsplit(') ')[1][0]
        return states

    def kill(self, pids):
        self.send(pids, signal.SIGKILL)
        self.wait_for('killed processes to exit', lambda: all(self.thread_states([pid]) in ('', 'Z') for pid in pids))

    def thaw_all(self):
        for disk in self.disks:
            disk.thaw()

    def kill_all(self):
        self.thaw_all()
        while pids := self.pids():
            self.send(pids, signal.SIGSTOP)  # so that none reacts to the death of another
            self.kill(pids)

    @contextlib.contextmanager
    def paused(self):
        self.thaw_all()
        pids = self.pids()
        self.send(pids, signal.SIGSTOP)
        try:
            self.wait_for('processes to stop', lambda: 'R' not in self.thread_states(pids))
            yield
        finally:
            self.send(pids, signal.SIGCONT)

    def cut_power(self, await_clients):
        disks, pids = [self.system, *self.plugged()], self.pids()
        self.thaw_all()
        self.send(pids, signal.SIGSTOP)
        self.wait_for('processes to stop', lambda: 'R' not in self.thread_states(pids))
        for disk in disks:
            disk.cut_power()
        self.kill_all()
        await_clients()  # They would write to the empty mount point.
        self.detach_mounts()
        for disk in disks:
            disk.detach()
            disk.renew_image()
            disk.plug()

    def detach_mounts(self):
        for path in self.mounts:
            subprocess.run(['umount', '--lazy', '--no-canonicalize', path], stderr=subprocess.DEVNULL)

    def logs(self):
        for path in sorted(glob.glob(self.data + '/**/*.log', recursive=True)):
            if not re.search(r'/\d+\.log$', path):  # RocksDB's
                with open(path, errors='replace') as log:
                    yield path, log.read()

    def check_logs(self):
        for path, text in self.logs():
            if crash := CRASH.search(text):
                raise Violation('a process crashed', f'{path}: {crash.group()}')

    # ---- recovery ----

    def lose_metadata(self):
        for directory in self.metadata_directories().values():
            for path in glob.glob(directory) + glob.glob(directory + '.aside*'):
                shutil.rmtree(path)

    def salvage(self):
        """Return what it printed if it reported a loss, otherwise None."""
        sources = self.sources('--from')
        results = [self.execute('salvage', *sources, '--into', directory, '--set-aside', *identity)
                   for identity, directory in self.metadata_directories().items()]
        return next((result.stdout + result.stderr for result in results if result.returncode != 0), None)


class Embedded(Machine):
    is_cluster = False

    def create_library(self):
        self.configured = [disk.path for disk in self.disks]  # the --disk options in the mount's settings
        self.command(*self.creation_options, *self.sources('--disk'), '--data', self.data, self.mount)

    def disk_options(self):
        paths = dict.fromkeys(self.configured + [disk.path for disk in self.plugged()])
        return [word for path in paths for word in ('--disk', path)]

    def start(self):
        self.command('--existing', *self.disk_options(), '--data', self.data, self.mount)

    def try_start(self, is_by_hand):
        """The unit gives --existing, and a user does not."""
        options = self.sources('--disk') if is_by_hand else ['--existing', *self.disk_options()]
        return self.execute(*options, '--data', self.data, self.mount)

    def recover_command(self):
        """Unless a disk is named, `recover` searches the file systems of the host, which are not the test's."""
        if not self.has_disks:
            return ['salvage', '--into', self.data + '/meta', '--set-aside', *self.sources('--from')]
        return ['recover', '--yes', '--data', self.data, *self.sources('--disk')]

    def start_remaining(self):
        """try_start() has started everything."""

    def stop(self):
        self.thaw_all()
        self.command('umount', self.mount)

    def revive(self):
        """A mount finds its disks by itself."""

    def start_salvaged(self):
        """The new metadata knows only the disks that were read."""
        self.command('--existing', '--data', self.data, self.mount)

    def unconfigure(self, disk):
        self.configured = [path for path in self.configured if path != disk.path]

    def metadata_directories(self):
        return {(): self.data + '/meta'}

    def restore(self, backup):
        self.command('restore', backup, '--data', self.data, '--set-aside')


class Cluster(Machine):
    is_cluster = True

    def __init__(self, directory, settings):
        super().__init__(directory, settings)
        self.mounts.append(directory + '/mnt2')

    def members(self):
        with open(self.data + '/cluster.json') as file:
            return json.load(file)

    def create_library(self):
        """`up` puts all nodes into one directory, so they are moved to their disks."""
        self.command('up', '--dir', self.data, *([] if self.has_disks else ['--nodes', '1']))
        if self.bucket:
            self.command('node', 'add', *self.bucket.words, '--cluster', self.data + '/cluster.json')
        if not self.has_disks:
            self.command('node', 'drain', 'n1', '--cluster', self.data + '/cluster.json')
            self.command('node', 'remove', 'n1', '--cluster', self.data + '/cluster.json')
        self.stop()
        members = self.members()
        for node, disk in zip(members['nodes'], self.disks):
            run('cp', '-a', node['data'] + '/.', disk.path)
            run('sync', '--file-system', disk.path)
            shutil.rmtree(node['data'])
            node['data'] = disk.path
        with open(self.data + '/cluster.json', 'w') as file:
            json.dump(members, file)
        run('sync', '--file-system', self.data)
        self.command('up', '--dir', self.data, *self.creation_options, self.mount)
        self.start_remaining()

    def try_start(self, is_by_hand):
        return self.execute('up', '--dir', self.data, *([] if is_by_hand else ['--degraded']), self.mount)

    def recover_command(self):
        """Without a directory of nodes, it would search the file systems of the host."""
        directory = [] if self.has_disks else ['--disk', self.data]
        return ['recover', '--yes', '--dir', self.data, *directory, *self.sources('--disk')]

    def start_remaining(self):
        self.start()

    def start(self):
        for path in self.mounts:
            self.command('up', '--dir', self.data, '--degraded', path)
        self.wait_for('all replicas', self.all_replicas_respond)

    def all_replicas_respond(self):
        with contextlib.suppress(OSError):
            members = self.members()
            owner = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            owner.load_cert_chain(members['tls'] + '/own.crt', members['tls'] + '/own.key')
            owner.check_hostname, owner.verify_mode = False, ssl.CERT_NONE  # The replicas have a shifted clock.
            return all(json.load(urllib.request.urlopen(meta['url'] + '/health', context=owner))
                       for meta in members['metas'])

    def stop(self):
        self.thaw_all()
        self.command('down', '--dir', self.data)

    def revive(self):
        self.command('up', '--dir', self.data, '--degraded')

    def start_salvaged(self):
        self.start()

    def unconfigure(self, disk):
        """The commands maintain cluster.json."""

    def metadata_directories(self):
        return {('--id', meta['id']): meta['data'] for meta in self.members()['metas']}

    def restore(self, backup):
        for identity, directory in self.metadata_directories().items():
            self.command('restore', backup, '--into', directory, '--set-aside', *identity)
