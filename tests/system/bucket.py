"""A bucket in tests/support/s3_server.py, on the clock of the machine. It is elsewhere, so no fault reaches it."""
import os
import shutil
import subprocess
import sys
import urllib.parse
import zlib

SERVER = os.path.dirname(os.path.abspath(__file__)) + '/../support/s3_server.py'
URL = 's3://films/model'


class Bucket:
    def __init__(self, directory, environment, server=SERVER):
        self.path, self.keys = directory + '/s3/films', directory + '/s3-keys'
        with open(os.open(self.keys, os.O_WRONLY | os.O_CREAT, 0o600), 'w') as keys:
            keys.write('aws_access_key_id = testkey\naws_secret_access_key = testsecret\n')
        self.server = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', sys.executable, server, '--id', 's3',
                                        '--listen', '127.0.0.1:0', '--data', directory + '/s3'],
                                       env=environment, stdout=subprocess.PIPE, text=True)
        self.endpoint = 'http://' + self.server.stdout.readline().split()[-1]
        self.words = [URL, '--endpoint', self.endpoint, '--credentials', self.keys]  # for --disk, --from and `node add`

    def stop(self):
        self.server.kill()
        self.server.communicate()

    def save(self):
        shutil.copytree(self.path, self.path + '.saved', ignore=shutil.ignore_patterns('+new*'))

    def load(self):
        shutil.rmtree(self.path)
        os.rename(self.path + '.saved', self.path)

    def fragments(self):
        """Return {(chunk, fragment): checksum}."""
        found = {}
        for name in os.listdir(self.path):
            directory, _, key = urllib.parse.unquote(name).rpartition('/')
            if directory.endswith('/chunk'):
                with open(f'{self.path}/{name}', 'rb') as file:
                    found[tuple(key.split('.', 1))] = zlib.crc32(file.read())
        return found
