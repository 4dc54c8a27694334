"""A file descriptor that a process of its own keeps open.

The test cannot hold it itself: each command that it starts would close an inherited copy, and that commits the file.
"""
import os
import pickle
import subprocess
import sys


class Descriptor:
    def __init__(self, path, flags):
        self.process = subprocess.Popen([sys.executable, '-S', __file__], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        try:
            self.ino = self.call('open', path, flags)
        except OSError:
            self.abandon()
            raise

    def call(self, *request):
        pickle.dump(request, self.process.stdin)
        self.process.stdin.flush()
        result = pickle.load(self.process.stdout)
        if isinstance(result, OSError):
            raise result
        return result

    def close(self):
        try:
            self.call('close')
        finally:
            self.abandon()

    def abandon(self):
        """End the process without looking at the result of its implicit close."""
        self.process.communicate()


def read_uncached(fd):
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    data = b''
    while block := os.pread(fd, 8 << 20, len(data)):
        data += block
    return data


def write_all(fd, data):
    while data:
        data = data[os.write(fd, data):]


def serve():
    calls = {'write': write_all, 'read': read_uncached, 'fsync': os.fsync, 'close': os.close}
    fd = -1
    while sys.stdin.buffer.peek(1):
        name, *arguments = pickle.load(sys.stdin.buffer)
        try:
            if name == 'open':
                fd = os.open(*arguments, 0o644)
                result = os.fstat(fd).st_ino
            else:
                result = calls[name](fd, *arguments)
        except OSError as error:
            result = error
        pickle.dump(result, sys.stdout.buffer)
        sys.stdout.buffer.flush()


if __name__ == '__main__':
    serve()
