#!/usr/bin/env python3
"""Measures a mount whose films are in an object store, against a bare client, rclone and s3fs, and prints a table.

    bench/object_store.py DIR [--rounds 3] [--mib 256] FILM...

It starts a Ceph of its own below DIR (tests/support/ceph.sh), which is removed at the end. The FILMs are probed and
played; ten of them at once, if there are as many. Medians, lowest to highest in brackets. VSTACKFS says where the
program is (build/release/vstackfs). As root."""

import argparse
import contextlib
import json
import os
import random
import re
import shutil
import socket
import statistics
import subprocess
import threading
import time

PROGRAM = os.path.abspath(os.environ.get("VSTACKFS", "build/release/vstackfs"))
CEPH = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../tests/support/ceph.sh")
KEY, SECRET = "testkey", "testsecret"
PIECE = 8 << 20  # of the bare client
PARALLEL = 16
PLAYERS = 10
found = {}


def run(*command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, **more).stdout


def took(what, *arguments, **more):
    began = time.monotonic()
    what(*arguments, **more)
    return time.monotonic() - began


def note(name, value):
    found.setdefault(name, []).append(value)
    print("%s: %.3g" % (name, value), flush=True)


class Way:
    """A way to the server that is longer: each request arrives `delay_s` later. It counts reads of films."""

    def __init__(self, port):
        self.to, self.delay_s, self.reads = port, 0.0, 0
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=256)
        self.url = "http://127.0.0.1:%d" % self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client = self.listener.accept()[0]
            server = socket.create_connection(("127.0.0.1", self.to))
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            answered = threading.Event()
            answered.set()
            threading.Thread(target=self.pump, args=(client, server, answered, True), daemon=True).start()
            threading.Thread(target=self.pump, args=(server, client, answered, False), daemon=True).start()

    def pump(self, source, sink, answered, asks):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if not asks:
                    answered.set()
                elif answered.is_set():  # the server has said all: this is the next request
                    answered.clear()
                    self.reads += re.match(rb"GET \S*/chunk/", data) is not None
                    time.sleep(self.delay_s)
                sink.sendall(data)
        for end in source, sink:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


class Bench:
    def __init__(self, folder, port):
        self.folder, self.port, self.way = folder, port, Way(port)
        self.url = "http://127.0.0.1:%d" % port
        self.mount = folder + "/mount"
        os.makedirs(self.mount)
        for name, text in ("keys", "aws_access_key_id=%s\naws_secret_access_key=%s\n"), ("s3fs.keys", "%s:%s\n"):
            with open(os.open("%s/%s" % (folder, name), os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as f:
                f.write(text % (KEY, SECRET))

    def start(self, name, url):
        """A mount that has read nothing yet."""
        run(PROGRAM, "--disk", "s3://films/" + name, "--endpoint", url, "--credentials", self.folder + "/keys",
            "--data", "%s/%s" % (self.folder, name), self.mount)

    def stop(self):
        run(PROGRAM, "umount", self.mount)

    def wait_for_descriptions(self):
        """Until then a mount reads the films that it has stored."""
        with open(self.mount + "/.vstack/control", "r+b", buffering=0) as f:
            f.write(b'{"command":"wait-media"}')
            f.read(4096)

    def bare(self, *pairs):
        """Requests of curl, many at once: (name of the object, file to store, or None to read it)."""
        lines = ["parallel", "parallel-max = %d" % PARALLEL, "no-progress-meter", "fail-early", "fail",
                 'aws-sigv4 = "aws:amz:us-east-1:s3"', 'user = "%s:%s"' % (KEY, SECRET),
                 'header = "x-amz-content-sha256: UNSIGNED-PAYLOAD"']
        for name, file in pairs:
            lines += ['url = "%s/films/%s"' % (self.url, name),
                      'upload-file = "%s"' % file if file else 'output = "/dev/null"']
        run("curl", "--config", "-", input="\n".join(lines).encode())

    @contextlib.contextmanager
    def other(self, name, url):
        """The bucket as rclone or s3fs mount it, with nothing in their caches."""
        folder = "%s/%s" % (self.folder, name)
        os.makedirs(folder)
        if name == "rclone":
            run("rclone", "mount", "s3:films", folder, "--vfs-cache-mode", "full", "--cache-dir", folder + ".cache", "--daemon",
                env={"PATH": os.environ["PATH"], "RCLONE_CONFIG": "", "RCLONE_CONFIG_S3_TYPE": "s3", "RCLONE_CONFIG_S3_PROVIDER": "Ceph",
                     "RCLONE_CONFIG_S3_ENDPOINT": url, "RCLONE_CONFIG_S3_ACCESS_KEY_ID": KEY,
                     "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY": SECRET})
        else:
            run("s3fs", "films", folder, "-o", "url=%s,use_path_request_style,passwd_file=%s/s3fs.keys" % (url, self.folder))
        try:
            yield folder
        finally:
            run("fusermount3", "-u", folder)
            os.rmdir(folder)
            shutil.rmtree(folder + ".cache", ignore_errors=True)

    def speed(self, n, mib):
        """One file, stored and read by each."""
        file, pieces = self.folder + "/file", []
        with open(file, "wb") as f:
            for i in range(0, mib << 20, PIECE):
                data = os.urandom(PIECE)
                f.write(data)
                pieces.append(("piece-%d-%d" % (n, i), "%s/piece-%d" % (self.folder, i)))
                with open(pieces[-1][1], "wb") as piece:
                    piece.write(data)
        whole, name = "whole-%d" % n, "speed-%d" % n
        self.bare((whole, file))
        self.start(name, self.url)
        write = {"bare": took(self.bare, *pieces), "mount": took(run, "cp", file, self.mount + "/film")}
        self.stop()
        self.compare("write", mib, write)
        read = self.read(name, whole, self.url)
        before = self.ceph_cpu_s()
        read["bare"] = took(self.bare, *((piece, None) for piece, _ in pieces))
        note("cold read: bare, CPU of Ceph, s/GiB", (self.ceph_cpu_s() - before) * 1024 / mib)
        self.compare("cold read", mib, read)
        self.way.delay_s = 0.1
        self.compare("cold read, 100 ms more for each request", mib, self.read(name, whole, self.way.url))
        self.way.delay_s = 0
        for _, piece in pieces:
            os.unlink(piece)

    def ceph_cpu_s(self):
        ticks = 0
        for daemon in "osd", "gateway":
            with open("%s/ceph/run/%s.pid" % (self.folder, daemon), encoding="ascii") as pid:
                with open("/proc/%d/stat" % int(pid.read()), encoding="ascii") as stat:
                    ticks += sum(map(int, stat.read().split()[13:15]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def read(self, name, whole, url):
        """Seconds in which each program reads the file."""
        def swallow(film):
            run("dd", "if=" + film, "of=/dev/null", "bs=1M", "status=none")

        self.start(name, url)
        read = {"mount": took(swallow, self.mount + "/film")}
        self.stop()
        for program in "rclone", "s3fs":
            with self.other(program, url) as folder:
                read[program] = took(swallow, "%s/%s" % (folder, whole))
        return read

    @staticmethod
    def compare(what, mib, seconds):
        for who, s in seconds.items():
            note("%s: %s, MB/s" % (what, who), (mib << 20) / s / 1e6)
            if who != "mount":
                note("%s: mount / %s" % (what, who), s / seconds["mount"])

    def first_frame(self, film):
        """How many times the way to the server is in the time to the first frame."""
        seconds = []
        self.start("films", self.way.url)
        for self.way.delay_s in 1, 0:  # then all is in the cache
            seconds.append(took(run, "ffmpeg", "-v", "error", "-i", film, "-frames:v", "1", "-f", "null", "-"))
        self.stop()
        note("first frame, round trips", seconds[0] - seconds[1])

    def probe(self, films):
        """The most requests that ffprobe of one film costs."""
        most = 0
        self.start("films", self.way.url)
        for film in films:
            before = self.way.reads
            run("ffprobe", "-v", "error", "-show_format", "-show_streams", film)
            print("ffprobe %s: %d requests" % (os.path.basename(film), self.way.reads - before))
            most = max(most, self.way.reads - before)
        self.stop()
        note("ffprobe, most requests for a film", most)

    def play(self, films):
        self.start("films", self.way.url)
        self.way.delay_s = 0.1
        played = json.loads(run(PROGRAM, "bench", self.mount, "play", "--json", "--streams", str(PLAYERS), "--minutes", "0.5",
                                "--file", *films[:PLAYERS]))["tests"]["play"]
        self.way.delay_s = 0
        self.stop()
        note("%d players, 100 ms more for each request: pictures that stood still" % PLAYERS, played["rebuffers"])
        note("%d players, 100 ms more for each request: start, ms (median)" % PLAYERS, played["start_median_ms"])


def main():
    os.environ["no_proxy"] = "*"  # Buckets honour the proxy variables, and Ceph runs on this machine.
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", metavar="DIR")
    parser.add_argument("films", nargs="+", metavar="FILM")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--mib", type=int, default=256)
    args = parser.parse_args()
    folder, port = os.path.abspath(args.folder) + "/object-store", random.randrange(20000, 30000, 25)
    os.makedirs(folder)
    run(CEPH, "start", folder + "/ceph", str(port))
    bench = Bench(folder, port)
    try:
        print("load at the start: %.1f" % os.getloadavg()[0])
        bench.start("films", bench.way.url)
        films = ["%s/%d-%s" % (bench.mount, i, os.path.basename(film)) for i, film in enumerate(args.films)]
        for film, copy in zip(args.films, films):
            run("cp", film, copy)
        bench.wait_for_descriptions()
        bench.stop()
        for n in range(args.rounds):
            bench.speed(n, args.mib)
            bench.first_frame(films[n % len(films)])
            bench.probe(films)
            bench.play(films)
        print("load at the end: %.1f\n\n| figure | median |\n|---|---|" % os.getloadavg()[0])
        for name, values in found.items():
            print("| %s | %.3g (%.3g-%.3g) |" % (name, statistics.median(values), min(values), max(values)))
    finally:
        subprocess.run([PROGRAM, "umount", bench.mount], stderr=subprocess.DEVNULL, check=False)
        run(CEPH, "stop", folder + "/ceph")
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
