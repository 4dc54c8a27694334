"""A real ext4, XFS or btrfs file system on a loop device, which can lose power, hang, fill up and go back in time."""
import contextlib
import fcntl
import os
import struct
import subprocess
import threading

FIFREEZE, FITHAW, FS_IOC_SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D
SHUTDOWN_WITHOUT_FLUSH = 2
LOOP_SET_STATUS64, LOOP_GET_STATUS64, LOOP_INFO_BYTES, LOOP_SIZE_LIMIT_OFFSET = 0x4C04, 0x4C05, 232, 32
MOUNT_OPTIONS = {'ext4': 'loop,noinit_itable', 'xfs': 'loop,nouuid', 'btrfs': 'loop,nodiscard'}


def run(*command):
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def copy_image(source, target):
    """The target gets a new inode, so that it is not attached to the loop device of a dead file system."""
    run('cp', '--sparse=always', source, target + '.new')
    os.rename(target + '.new', target)


class Disk:
    def __init__(self, directory, name, size, image=None, file_system='ext4'):
        self.name, self.file_system = name, file_system
        self.path = f'{directory}/{name}'
        self.image = image or self.path + '.img'
        self.is_plugged = self.is_full = self.is_frozen = self.has_old_image = False
        self.lock = threading.Lock()  # for the faults that a timer ends
        os.mkdir(self.path)
        with open(self.image, 'wb') as image:
            image.truncate(size)
        if file_system == 'btrfs':
            run('mkfs.btrfs', '-q', '-m', 'single', self.image)
        elif file_system == 'xfs':
            run('mkfs.xfs', '-q', '-s', 'size=4096', self.image)
            self.renew_image()  # The zeros of its log become a hole.
        else:
            run('mkfs.ext4', '-q', '-m0', '-N4096', '-Jsize=4', '-Enodiscard,lazy_journal_init=1', self.image)
        self.plug()

    def ioctl(self, request, argument=0):
        fd = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, request, struct.pack('I', argument))
        finally:
            os.close(fd)

    def plug(self):
        run('mount', '-o', MOUNT_OPTIONS[self.file_system], self.image, self.path)
        self.is_plugged = self.has_power = True

    def cut_power(self):
        """Lose all that was not synced, and fail all further I/O."""
        self.thaw()
        if self.has_power and self.file_system == 'btrfs':
            self.shrink_device()
        elif self.has_power:
            self.ioctl(FS_IOC_SHUTDOWN, SHUTDOWN_WITHOUT_FLUSH)
        self.has_power = False

    def shrink_device(self):
        """btrfs has no shutdown in most kernels. On a device of one sector, all its I/O fails."""
        device = subprocess.check_output(['losetup', '-n', '-O', 'NAME', '-j', self.image], text=True).strip()
        with open(device, 'rb') as loop:
            info = bytearray(fcntl.ioctl(loop, LOOP_GET_STATUS64, bytes(LOOP_INFO_BYTES)))
            struct.pack_into('Q', info, LOOP_SIZE_LIMIT_OFFSET, 512)
            fcntl.ioctl(loop, LOOP_SET_STATUS64, bytes(info))

    def detach(self):
        run('umount', '--lazy', '--no-canonicalize', self.path)
        self.is_plugged = False

    def unplug(self):
        self.free()
        self.cut_power()
        self.detach()
        self.renew_image()

    def renew_image(self):
        copy_image(self.image, self.image)

    def erase(self):
        if self.is_plugged:
            self.unplug()
        os.unlink(self.image)

    def freeze(self):
        with self.lock:
            self.ioctl(FIFREEZE)
            self.is_frozen = True

    def thaw(self):
        with self.lock:
            if self.is_frozen:
                self.ioctl(FITHAW)
            self.is_frozen = False

    def fill(self, spare_bytes=0):
        """Act as another program that takes the free space."""
        with self.lock, open(self.path + '/other-data', 'ab') as filler:
            self.is_full = True
            size, block = 0, 256 << 20
            while block >= 4096:
                try:
                    os.posix_fallocate(filler.fileno(), size, block)
                    size += block
                except OSError:
                    block //= 4
            filler.truncate(max(size - spare_bytes, 0))

    def free(self):
        self.thaw()
        with self.lock:
            if self.is_full and self.is_plugged:
                with contextlib.suppress(FileNotFoundError):  # lost in a power cut
                    os.unlink(self.path + '/other-data')
                run('sync', '--file-system', self.path)
                self.is_full = False

    def save_image(self, suffix):
        if self.is_plugged:
            self.freeze()
        copy_image(self.image, self.image + suffix)
        self.thaw()

    def load_image(self, suffix):
        """The disk must be unplugged."""
        os.rename(self.image + suffix, self.image)
