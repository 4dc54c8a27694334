"""Runs a function in its own mount, PID, network, IPC and UTS namespaces, and its own root.

The root is a tmpfs. It has the host's /usr and /sys read-only, and nothing else of the host except the programs under
test. When the function returns, hangs or is interrupted, the init process of the sandbox exits, and the kernel removes
all its processes, mounts and loop devices.
"""
import contextlib
import ctypes
import fcntl
import os
import pickle
import re
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.parse

from disk import FITHAW

CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC = 0x20000, 0x4000000, 0x8000000
CLONE_NEWPID, CLONE_NEWNET = 0x20000000, 0x40000000
MS_RDONLY, MS_REMOUNT, MS_BIND, MS_REC, MS_PRIVATE = 1, 32, 0x1000, 0x4000, 0x40000
MNT_FORCE, MNT_DETACH = 1, 2
PR_SET_PDEATHSIG = 1
LOOP_MAJOR, LOOP_DEVICES = 7, 512

PROGRAMS, S3_SERVER, PRELOAD = '/opt/vstack', '/opt/s3_server.py', '/opt/clock.so'
OLD_PROGRAMS = '/opt/vstack-old'
PRIVATE = '/run/test'  # disk images, the clock and the bucket
KEYS = '/run/keys'
WORLD = ('/mnt', '/var', '/etc/vstack')  # where the administrator works
HOME = '/var/home'
MARKER = '/run/sandbox'

libc = ctypes.CDLL(None, use_errno=True)


class OutsideSandbox(Exception):
    pass


def is_within(path, directory):
    return directory in ('', path) or path.startswith(directory.rstrip('/') + '/')


def is_inside():
    return os.path.exists(MARKER)


def check_operand(word):
    """Raise OutsideSandbox unless each path in a word is in the world, and each address is on its loopback."""
    for part in re.split('[,=]', word):
        if re.match(r'(\w+\+)?https?://', part):
            is_allowed = urllib.parse.urlsplit(part).hostname == '127.0.0.1'
        elif part.startswith('s3://'):
            is_allowed = True  # The address is in --endpoint.
        elif re.fullmatch(r'[\w.-]*\.[\w.-]*:\d+', part):
            is_allowed = part.startswith('127.0.0.1:')
        else:
            path = os.path.normpath(os.path.join(HOME, part))
            is_allowed = any(is_within(path, top) for top in (*WORLD, KEYS))
        if not is_allowed:
            raise OutsideSandbox(word)


def check_command(words):
    if not is_inside():
        raise OutsideSandbox('this process is not in a sandbox')
    for word in words[1:]:
        check_operand(word)


def mounts():
    """Return (mount point, type, source, mount id) of each mount, the oldest first."""
    with open('/proc/self/mountinfo') as table:
        rows = [line.split() for line in table]
    return [(row[4].replace('\\040', ' '), row[-3], row[-2].replace('\\040', ' '), row[0]) for row in rows]


def abort_fuse_mounts():
    """A forced unmount aborts the connection, which frees even a daemon that waits for its own mount."""
    for path in sorted(path for path, kind, *_ in mounts() if kind.startswith('fuse')):
        libc.umount2(path.encode(), MNT_FORCE | MNT_DETACH)


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def mount(source, target, kind='', flags=0, options=''):
    checked(libc.mount(source.encode(), target.encode(), kind.encode(), ctypes.c_ulong(flags), options.encode()))


def bind_read_only(source, target):
    os.makedirs(target if os.path.isdir(source) else os.path.dirname(target), exist_ok=True)
    if not os.path.isdir(source):
        os.mknod(target)
    mount(source, target, flags=MS_BIND)
    mount('', target, flags=MS_BIND | MS_REMOUNT | MS_RDONLY)


def create_devices(root):
    for name in ('null', 'zero', 'random', 'urandom', 'fuse', 'loop-control'):
        os.mknod(f'{root}/dev/{name}', stat.S_IFCHR | 0o666, os.stat('/dev/' + name).st_rdev)
    with open('/sys/module/loop/parameters/max_part') as parameter:
        minors_per_device = int(parameter.read()) + 1
    for number in range(LOOP_DEVICES):
        os.mknod(f'{root}/dev/loop{number}', stat.S_IFBLK | 0o600, os.makedev(LOOP_MAJOR, number * minors_per_device))


def enter_root(root, shared_files):
    mount('', '/', flags=MS_REC | MS_PRIVATE)
    mount('sandbox', root, 'tmpfs', options='mode=755')
    for directory in ('/dev/shm', '/etc', '/proc', '/tmp', '/old', PRIVATE, KEYS):
        os.makedirs(root + directory)
    for path in ('/bin', '/sbin', '/lib', '/lib64'):
        if os.path.islink(path):
            os.symlink(os.readlink(path), root + path)
        elif os.path.isdir(path):
            bind_read_only(path, root + path)
    for path in ('/usr', '/sys', '/etc/alternatives'):
        bind_read_only(path, root + path)
    for target, source in shared_files.items():
        bind_read_only(source, root + target)
    for name in ('passwd', 'group', 'ld.so.cache', 'mke2fs.conf'):
        shutil.copy('/etc/' + name, root + '/etc')
    os.symlink('/var/etc', root + '/etc/vstack')
    os.mknod(root + MARKER)
    create_devices(root)
    mount('proc', root + '/proc', 'proc')
    bind_read_only(root + '/proc/sys', root + '/proc/sys')  # `vstackfs bench` would drop the caches of the host.
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    checked(libc.pivot_root(root.encode(), (root + '/old').encode()))
    os.chdir('/')
    checked(libc.umount2(b'/old', MNT_DETACH))
    tempfile.tempdir = '/tmp'
    os.environ.clear()
    os.environ.update(PATH=PROGRAMS + ':/usr/sbin:/usr/bin:/sbin:/bin', HOME=HOME, TZ='UTC', LC_ALL='C.UTF-8')


def thaw_disks():
    for path in (path for path, kind, *_ in mounts() if kind == 'ext4' and path.startswith(WORLD)):
        with contextlib.suppress(OSError):
            fd = os.open(path, os.O_RDONLY)
            try:
                fcntl.ioctl(fd, FITHAW, 0)
            finally:
                os.close(fd)


def tear_down():
    """No process can exit while it waits for a dead mount or a frozen disk, and a dying one may still freeze a disk."""
    assert os.getpid() == 1
    with contextlib.suppress(ProcessLookupError, ChildProcessError):
        while True:
            os.kill(-1, signal.SIGKILL)
            thaw_disks()
            abort_fuse_mounts()
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
            time.sleep(0.01)
    thaw_disks()


def fork(function):
    """Run a function in a child that gets SIGTERM when this process dies. Return its pid."""
    sys.stdout.flush()
    pid = os.fork()
    if pid > 0:
        return pid
    try:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
        function()
    except (SystemExit, KeyboardInterrupt):
        pass
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(0)


def start(function, root, shared_files, result_file, limit_s):
    """Start function() in a sandbox, and pickle its result into an open file. Return the pid to wait for.

    root          an empty directory, which stays empty on the host
    shared_files  {path in the sandbox: path on the host}
    """
    def run_function():
        pickle.dump(function(), result_file)
        result_file.flush()

    def run_init():
        assert os.getpid() == 1
        enter_root(root, shared_files)
        signals = []  # They only end the wait, so that none interrupts the cleanup.
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda number, _: signals.append(number))
        child, deadline = fork(run_function), time.monotonic() + limit_s
        while not signals and time.monotonic() < deadline and (reaped := os.waitpid(-1, os.WNOHANG)[0]) != child:
            if not reaped:
                time.sleep(0.02)
        tear_down()

    def create_namespaces():
        checked(libc.unshare(CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS))
        init = fork(run_init)
        try:
            os.waitpid(init, 0)
        except (SystemExit, KeyboardInterrupt):
            os.kill(init, signal.SIGTERM)
            os.waitpid(init, 0)
    return fork(create_namespaces)
