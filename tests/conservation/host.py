"""The machine in the sandbox: its disks, its clocks, and the commands that run on it."""
import contextlib
import json
import os
import select
import signal
import struct
import subprocess
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from collections import namedtuple

import sandbox
from bucket import Bucket
from disk import Disk
from machine import DAY_S, GIB, Machine, Violation

SYS_OPEN_TREE, OPEN_TREE_CLONE, AT_FDCWD = 428, 1, -100
HOUR_S = 3600
TICK_S, SECONDS_PER_TICK = 0.04, 2  # tests/system/short_waits.c has the length of a tick, too
PASSWORD = sandbox.PRIVATE + '/password'  # the standard input of each command
CRASH_SIGNALS = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE)

Result = namedtuple('Result', 'code output was_interrupted')
Interruption = namedtuple('Interruption', 'after_s description act')  # act(process)


class HostDisk(Disk):
    """`view` shows its files even while something is mounted on top of them."""

    def __init__(self, path, size):
        directory, name = os.path.split(path)
        self.view_fd = None
        super().__init__(directory.rstrip('/'), name, size, f'{sandbox.PRIVATE}/{name}.img')
        self.save_image('.blank')

    @property
    def view(self):
        return f'/proc/self/fd/{self.view_fd}'

    def ioctl(self, request, argument=0):
        path, self.path = self.path, self.view
        try:
            super().ioctl(request, argument)
        finally:
            self.path = path

    def plug(self):
        os.makedirs(self.path, exist_ok=True)
        super().plug()
        self.view_fd = sandbox.checked(sandbox.libc.syscall(SYS_OPEN_TREE, AT_FDCWD, self.path.encode(),
                                                            OPEN_TREE_CLONE | os.O_CLOEXEC))

    def detach(self):
        os.close(self.view_fd)
        while any(path == self.path for path, *_ in sandbox.mounts()):
            sandbox.checked(sandbox.libc.umount2(self.path.encode(), sandbox.MNT_DETACH))
        self.is_plugged = False

    def sync(self):
        fd = os.open(self.view, os.O_RDONLY)
        sandbox.libc.syncfs(fd)
        os.close(fd)

    def is_half_full(self):
        space = os.statvfs(self.view)
        return space.f_bavail < space.f_blocks / 2


class Host(Machine):
    """/var is the system disk. /mnt, which has the mount points, is a disk without accidents."""

    def __init__(self, settings):
        super().__init__(sandbox.PRIVATE, settings)
        del self.environment['VSTACK_SMART_DIR']
        # Time passes up to 50 times faster than the machine works.
        self.environment['VSTACK_MIN_TIMEOUT'] = '120'
        self.passed_s = self.uptime_added_s = self.clock_error_s = 0
        self.clock_lock = threading.Lock()
        self.hurry_from = None
        self.is_bucket_down = False
        self.set_clocks()
        with open(PASSWORD, 'w') as file:
            file.write('correct horse battery\n')
        self.system, self.root = HostDisk('/var', 2 * GIB), HostDisk('/mnt', GIB)
        self.disks = [self.system, self.root]
        self.install_system()
        threading.Thread(target=self.hurry_slow_operations, daemon=True).start()

    def install_system(self):
        for path in ('/var/lib', '/var/etc', sandbox.HOME):
            os.makedirs(path, exist_ok=True)

    def add_disk(self, name):
        self.disks.append(HostDisk('/mnt/' + name, GIB))
        return self.disks[-1]

    def disk(self, name):
        return next(disk for disk in self.disks if disk.name == name)

    def sync(self):
        for disk in self.plugged():
            disk.sync()

    def bucket_options(self):
        """The server is started when a command first needs it."""
        if not self.bucket:
            self.bucket = Bucket(sandbox.KEYS, self.environment, sandbox.S3_SERVER)
        return [('--endpoint', self.bucket.endpoint), ('--credentials', self.bucket.keys)]

    def delete_objects(self, prefix):
        for name in os.listdir(self.bucket.path):
            if urllib.parse.unquote(name).startswith(prefix + '/'):
                os.unlink(f'{self.bucket.path}/{name}')

    def set_bucket_down(self, is_down):
        if self.bucket and is_down != self.is_bucket_down:
            urllib.request.urlopen(self.bucket.endpoint + '/-/faults', json.dumps({'error': is_down}).encode()).close()
            self.is_bucket_down = is_down

    # ---- time ----

    def now(self):
        """The true time. The machine's clock differs by clock_error_s."""
        return time.time() + self.passed_s

    def set_clocks(self, passed_s=0, uptime_s=0):
        with self.clock_lock:
            self.passed_s += passed_s
            self.uptime_added_s += uptime_s
            fd = os.open(self.environment['SHIFTED_CLOCK_FILE'], os.O_WRONLY | os.O_CREAT)
            os.write(fd, struct.pack('qqq', self.passed_s + self.clock_error_s, self.uptime_added_s, self.passed_s))
            os.close(fd)

    def run_for(self, seconds):
        """The trash expires only what a mount has seen a day earlier, so the mounts are woken in between."""
        for part_s in (HOUR_S, DAY_S, DAY_S, seconds):
            part_s = min(part_s, seconds)
            seconds -= part_s
            self.set_clocks(part_s)
            for path, kind, *_ in sandbox.mounts():
                if part_s > 0 and kind.startswith('fuse') and path.startswith(sandbox.WORLD):
                    self.run(['vstackfs', 'trash', 'config', '--mount', path], patience_s=1)

    def tick(self):
        self.set_clocks(SECONDS_PER_TICK, SECONDS_PER_TICK)
        time.sleep(TICK_S)

    def pause(self, seconds, until=lambda: False):
        """Let the background work of that many seconds run. Return whether the condition came true."""
        for _ in range(0, seconds, SECONDS_PER_TICK):
            if until():
                return True
            self.tick()
        return until()

    def hurry_slow_operations(self):
        while True:
            hurry_from = self.hurry_from
            if hurry_from is not None and time.monotonic() > hurry_from:
                self.tick()
            else:
                time.sleep(0.1)

    @contextlib.contextmanager
    def hurried(self, after_s):
        """If what happens inside takes long, it waits for a timer, and the clocks begin to run fast."""
        outer, self.hurry_from = self.hurry_from, time.monotonic() + after_s
        try:
            yield
        finally:
            self.hurry_from = outer

    # ---- commands ----

    def run(self, words, patience_s, interruption=None, hurry_after_s=0.6):
        """Run a command without a terminal. After patience_s, the user presses Ctrl-C, and then kills it."""
        sandbox.check_command(words)
        os.makedirs(sandbox.HOME, exist_ok=True)
        with tempfile.TemporaryFile() as output, open(PASSWORD) as typed, self.hurried(hurry_after_s):
            process = subprocess.Popen(words, env=self.environment, cwd=sandbox.HOME, stdin=typed, stdout=output,
                                       stderr=output)
            interruptions = [interruption] if interruption else []
            interruptions += [Interruption(patience_s, 'Ctrl-C', lambda process: process.send_signal(signal.SIGINT)),
                              Interruption(1, 'kill -9', subprocess.Popen.kill)]
            pidfd, happened = os.pidfd_open(process.pid), []
            for after_s, description, act in interruptions:
                if process.poll() is None and not select.select([pidfd], [], [], after_s)[0]:
                    act(process)
                    happened.append(f'[{description}]\n')
            process.wait()
            os.close(pidfd)
            output.seek(0)
            text = output.read(1 << 16).decode(errors='replace') + ''.join(happened)
        if -process.returncode in CRASH_SIGNALS:
            raise Violation('a command crashed', f'{" ".join(words)}: {text}')
        return Result(process.returncode, text, bool(happened))

    # ---- power ----

    def kill_all(self):
        """Kill the programs under test, and remove their dead mounts."""
        while pids := self.pids():
            self.send(pids, signal.SIGSTOP)  # so that none reacts to the death of another
            self.send(pids, signal.SIGKILL)
            sandbox.abort_fuse_mounts()  # A process that waits for its own mount could not exit.
            self.kill(pids)
        sandbox.abort_fuse_mounts()

    def replug(self, disks, change=lambda disk: None):
        """Unmount disks, change their images, and mount them again. Nothing may be running."""
        for disk in reversed(disks):
            disk.detach()
        for disk in disks:
            change(disk)
            disk.plug()

    def cut_power(self):
        disks, pids = self.plugged(), self.pids()
        self.send(pids, signal.SIGSTOP)
        self.wait_for('processes to stop', lambda: 'R' not in self.thread_states(pids))
        for disk in disks:
            disk.cut_power()
        self.kill_all()
        self.replug(disks, Disk.renew_image)

    @contextlib.contextmanager
    def experiment(self):
        """Kill the programs. Whatever then happens inside to the disks and the clock is taken back."""
        self.kill_all()
        disks, passed_s = self.plugged(), self.passed_s
        for disk in disks:
            disk.save_image('.saved')
        if self.bucket:
            self.bucket.save()
        yield
        self.kill_all()
        self.replug(disks, lambda disk: disk.load_image('.saved'))
        if self.bucket:
            self.bucket.load()
        self.set_clocks(passed_s - self.passed_s)
