#!/usr/bin/env python3
"""Measures a cluster through a simulated network link: sequential reads, and the round trips to open a video.

    bench/link.py DIR [--mbit 1000] [--delay-ms 1] [--far-delay-ms 20] [--size-mib 512] [--tls]

A new cluster runs in one network namespace, and a mount in another. A relay between two TUN devices limits the
rate, counting Ethernet's overhead at an MTU of 1500, and delays every packet in each direction. It loses no packets.
TCP uses CUBIC. Traffic between the daemons does not cross the link.

An open is open(2) of a video that the mount has never seen, in a directory that it knows, and the reads that ffmpeg
makes until it has decoded the first frame. They are recorded with strace and replayed. The number of round trips is
the slope of that time over the link's round-trip time, between --delay-ms and --far-delay-ms. It is measured with
Linux's initial TCP window, which adds slow start, and with one so large that only requests and handshakes count.
The first open of a mount also has to connect to the nodes. The others follow a read of 32 MiB of another file,
which leaves idle connections.

Needs root, ffmpeg, strace and 1.5 GB in DIR, and takes about 35 s. VSTACKFS is the program (build/release/vstackfs)."""

import argparse
import contextlib
import ctypes
import fcntl
import heapq
import itertools
import json
import multiprocessing
import os
import re
import select
import shutil
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

PROGRAM = os.path.abspath(os.environ.get("VSTACKFS", "build/release/vstackfs"))
CONTAINERS = {"mp4": "MP4, index at the end", "mkv": "Matroska"}
COPIES = 3  # of each video; the fastest open counts, because noise only adds time
LARGE_WINDOW = 4000  # segments
MIB = 1 << 20

CLONE_NEWNET = 0x40000000
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
TUN_FLAGS = 0x0001 | 0x1000 | 0x4000  # IFF_TUN, IFF_NO_PI, IFF_VNET_HDR
TUN_OFFLOADS = 0x01 | 0x02  # TUN_F_CSUM, TUN_F_TSO4: packets of up to 64 KiB, which Python can relay fast enough
VNET_HEADER = struct.Struct("=BBHHHH")  # struct virtio_net_hdr
TCP_IP_BYTES, ETHERNET_BYTES = 52, 38  # per segment, with TCP timestamps, preamble and interframe gap

libc = ctypes.CDLL(None, use_errno=True)
Reads = list[tuple[int, int]]  # offset, length


def run(*command: str) -> str:
    return subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True).stdout


def check_errno(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def wire_bytes(packet: bytes) -> int:
    """The bytes that a packet from a TUN device would occupy on Ethernet, after segmentation."""
    segment_bytes: int = VNET_HEADER.unpack_from(packet)[3]
    payload = len(packet) - VNET_HEADER.size - TCP_IP_BYTES
    segments = -(-payload // segment_bytes) if segment_bytes else 1
    return payload + segments * (TCP_IP_BYTES + ETHERNET_BYTES)


def create_tun(address: str) -> int:
    fd = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH22x", b"wire", TUN_FLAGS))
    fcntl.ioctl(fd, TUNSETOFFLOAD, TUN_OFFLOADS)
    run("ip", "address", "add", address, "dev", "wire")
    run("ip", "link", "set", "wire", "txqueuelen", "10000", "up")
    # The daemons of `vstackfs up` listen on 127.0.0.1, which the mount's namespace routes through the link.
    with open("/proc/sys/net/ipv4/conf/wire/route_localnet", "w", encoding="ascii") as setting:
        setting.write("1")
    return fd


class Link:
    """Connects this network namespace, which is the cluster's, with a new one for the mount."""

    MOUNT_ADDRESS = "192.0.2.2"

    def __init__(self, bits_per_s: float) -> None:
        self.bytes_per_s = bits_per_s / 8
        self.delay_s = multiprocessing.RawValue(ctypes.c_double, 0)
        run("ip", "link", "set", "lo", "up")
        cluster_tun = create_tun("192.0.2.1")
        self.cluster_namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        check_errno(libc.unshare(CLONE_NEWNET))
        self.mount_namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        with self.mount_side():
            mount_tun = create_tun(self.MOUNT_ADDRESS)
        multiprocessing.get_context("fork").Process(target=self.relay, args=(cluster_tun, mount_tun),
                                                    daemon=True).start()

    @contextlib.contextmanager
    def mount_side(self) -> Iterator[None]:
        """Sockets and processes that are created inside belong to the mount's namespace."""
        check_errno(libc.setns(self.mount_namespace, CLONE_NEWNET))
        try:
            yield
        finally:
            check_errno(libc.setns(self.cluster_namespace, CLONE_NEWNET))

    def configure(self, delay_s: float, window: int = 0) -> None:
        """Sets the one-way delay, and the initial window of new connections in segments (0: Linux's default)."""
        self.delay_s.value = delay_s
        options = ["dev", "wire", "congctl", "cubic", "initcwnd", str(window), "initrwnd", str(window)]
        run("ip", "route", "replace", self.MOUNT_ADDRESS, *options)
        run("ip", "tcp_metrics", "flush", "all")
        with self.mount_side():
            run("ip", "route", "replace", "127.0.0.1", "src", self.MOUNT_ADDRESS, *options)
            run("ip", "tcp_metrics", "flush", "all")
            with open("/proc/sys/net/ipv4/tcp_rmem", "w", encoding="ascii") as setting:
                setting.write(f"4096 {max(131072, window * 3000)} {32 * MIB}")

    def delay_of(self, packet: bytes) -> float | None:
        """The one-way delay of a packet in seconds; None if it is lost."""
        return float(self.delay_s.value)

    def relay(self, one: int, other: int) -> None:
        os.nice(-20)  # A real link does not wait for a CPU.
        peer = {one: other, other: one}
        in_flight: list[tuple[float, int, int, bytes]] = []  # arrival, number, destination, packet
        numbers = itertools.count()
        busy_until = dict.fromkeys(peer, 0.0)
        while True:
            timeout = max(0.0, in_flight[0][0] - time.monotonic()) if in_flight else None
            for fd in select.select(list(peer), [], [], timeout)[0]:
                packet = os.read(fd, 1 << 17)
                busy_until[fd] = max(busy_until[fd], time.monotonic()) + wire_bytes(packet) / self.bytes_per_s
                if (delay_s := self.delay_of(packet)) is not None:
                    heapq.heappush(in_flight, (busy_until[fd] + delay_s, next(numbers), peer[fd], packet))
            while in_flight and in_flight[0][0] <= time.monotonic():
                os.write(*heapq.heappop(in_flight)[2:])

    @contextlib.contextmanager
    def connection(self) -> Iterator[tuple[socket.socket, socket.socket]]:
        """Both ends of a TCP connection: the mount's and the cluster's."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            with self.mount_side():
                client = socket.create_connection(listener.getsockname(), timeout=10)
            with client, listener.accept()[0] as server:
                yield client, server

    def round_trip_s(self) -> float:
        times = []
        with self.connection() as (client, server):
            for _ in range(5):
                start = time.monotonic()
                client.send(b"x")
                server.send(server.recv(1))
                client.recv(1)
                times.append(time.monotonic() - start)
        return statistics.median(times)

    def tcp_bytes_per_s(self) -> float:
        total = left = int(self.bytes_per_s / 2)
        buffer = bytearray(MIB)
        with self.connection() as (client, server):
            threading.Thread(target=server.sendall, args=(bytes(total),), daemon=True).start()
            start = time.monotonic()
            while left > 0:
                left -= client.recv_into(buffer)
            return total / (time.monotonic() - start)


def make_videos(directory: str) -> dict[str, str]:
    """One video for each container: 20 s of H.264 at 8 Mbit/s, with sound."""
    ffmpeg = ["ffmpeg", "-v", "error"]
    clip = directory + "/clip.mp4"
    run(*ffmpeg, "-f", "lavfi", "-i", "testsrc2=size=1280x720:rate=25:duration=2", "-f", "lavfi", "-i",
        "sine=duration=2", "-c:v", "libx264", "-preset", "ultrafast", "-b:v", "8M", "-c:a", "aac", clip)
    videos = {extension: f"{directory}/video.{extension}" for extension in CONTAINERS}
    for video in videos.values():
        run(*ffmpeg, "-stream_loop", "9", "-i", clip, "-c", "copy", video)
    return videos


def record_reads(video: str) -> Reads:
    """The reads of ffmpeg up to the first frame."""
    run("strace", "-f", "-o", video + ".trace", "-s", "0", "-e", "trace=read,lseek", "-P", video,
        "ffmpeg", "-v", "error", "-threads", "1", "-i", video, "-an", "-frames:v", "1", "-f", "null", "-")
    reads, offset = [], 0
    with open(video + ".trace", encoding="ascii") as trace:
        for call, result in re.findall(r"(read|lseek)\b.*= (\d+)$", trace.read(), re.MULTILINE):
            if call == "lseek":
                offset = int(result)
            elif int(result) > 0:
                reads.append((offset, int(result)))
                offset += int(result)
    return reads


class Cluster:
    def __init__(self, directory: str, link: Link) -> None:
        self.directory, self.link = directory + "/cluster", link
        self.mountpoint, self.mount_data = directory + "/mount", directory + "/mount-data"
        os.mkdir(self.mountpoint)

    def copies(self, extension: str) -> list[str]:
        return [f"{self.mountpoint}/{extension}-{n}/video.{extension}" for n in range(COPIES)]

    def create(self, videos: dict[str, str], size_mib: int, tls: bool) -> None:
        """Starts the daemons and stores the files, without the link."""
        run(PROGRAM, "up", "--dir", self.directory, "--tls" if tls else "--trust-local-users", self.mountpoint)
        paths = {path: video for extension, video in videos.items() for path in self.copies(extension)}
        paths[self.mountpoint + "/first.mp4"] = videos["mp4"]
        for path, video in paths.items():
            os.makedirs(os.path.dirname(path), exist_ok=True)
            shutil.copyfile(video, path)
        block = os.urandom(MIB)
        for name, mib in ("large", size_mib), ("warm-up", 32):
            with open(f"{self.mountpoint}/{name}", "wb") as file:
                for _ in range(mib):
                    file.write(block)
        deadline = time.monotonic() + 60
        for path in paths:
            while not json.loads(run(PROGRAM, "info", "--json", path)).get("probe_ranges"):
                if time.monotonic() > deadline:
                    sys.exit(f"link: {path} got no media description")
                time.sleep(0.1)
        run(PROGRAM, "umount", self.mountpoint)

    def drop_page_cache(self) -> None:
        for directory, _, names in os.walk(self.directory + "/nodes"):
            for name in names:
                with open(os.path.join(directory, name), "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    @contextlib.contextmanager
    def new_mount(self, *options: str) -> Iterator[None]:
        with self.link.mount_side():
            run(PROGRAM, "--cluster", self.directory + "/cluster.json", "--data", self.mount_data, *options,
                self.mountpoint)
        try:
            time.sleep(0.5)  # for the first response of the change feed, and the kernel's read-ahead setting
            yield
        finally:
            run(PROGRAM, "umount", self.mountpoint)


def read_bytes_per_s(path: str) -> float:
    buffer, total, start = bytearray(MIB), 0, time.monotonic()
    with open(path, "rb", buffering=0) as file:
        while count := file.readinto(buffer):
            total += count
    return total / (time.monotonic() - start)


def open_s(path: str, reads: Reads) -> float:
    time.sleep(0.3)  # The previous read-ahead finishes, and TCP shrinks the windows of idle connections.
    os.stat(os.path.dirname(path))
    start = time.monotonic()
    with open(path, "rb", buffering=0) as file:
        for offset, length in reads:
            os.pread(file.fileno(), length, offset)
        return time.monotonic() - start


def measure_opens(cluster: Cluster, reads: dict[str, Reads]) -> dict[str, float]:
    """Seconds for each kind of open, on a new mount."""
    with cluster.new_mount():
        seconds = {"MP4, first open of the mount": open_s(cluster.mountpoint + "/first.mp4", reads["mp4"])}
        read_bytes_per_s(cluster.mountpoint + "/warm-up")
        for extension, name in CONTAINERS.items():
            seconds[name] = min(open_s(path, reads[extension]) for path in cluster.copies(extension))
    return seconds


def measure(cluster: Cluster, link: Link, delay_s: float, far_delay_s: float, reads: dict[str, Reads]) -> None:
    link.configure(delay_s)
    print(f"round-trip time: {link.round_trip_s() * 1000:.2f} ms")
    tcp = max(link.tcp_bytes_per_s() for _ in range(2))
    print(f"one TCP connection: {tcp / 1e6:.1f} MB/s")
    cluster.drop_page_cache()
    with cluster.new_mount():
        rate = read_bytes_per_s(cluster.mountpoint + "/large")
    print(f"cold sequential read: {rate / 1e6:.1f} MB/s, {rate / link.bytes_per_s:.1%} of the link's bit rate, "
          f"{rate / tcp:.1%} of TCP")
    for extension, name in CONTAINERS.items():
        print(f"{name}: ffmpeg reads {sum(length for _, length in reads[extension]) >> 10} KiB for the first frame")
    for title, window in ("with slow start", 0), ("without slow start", LARGE_WINDOW):
        link.configure(delay_s, window)
        near_rtt_s, near = link.round_trip_s(), measure_opens(cluster, reads)
        link.configure(far_delay_s, window)
        far_rtt_s, far = link.round_trip_s(), measure_opens(cluster, reads)
        for name in near:
            print(f"open {title}, {name}: {(far[name] - near[name]) / (far_rtt_s - near_rtt_s):.1f} round trips "
                  f"({near[name] * 1000:.0f} ms; {far[name] * 1000:.0f} ms at {far_rtt_s * 1000:.0f} ms)", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", metavar="DIR")
    parser.add_argument("--mbit", type=float, default=1000, help="rate in each direction")
    parser.add_argument("--delay-ms", type=float, default=1, help="delay in each direction")
    parser.add_argument("--far-delay-ms", type=float, default=20, help="the second delay for counting round trips")
    parser.add_argument("--size-mib", type=int, default=512, help="size of the sequential read")
    parser.add_argument("--tls", action="store_true", help="use a cluster with TLS")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not args.isolated:  # When the namespaces go, so do all daemons, mounts and devices.
        with tempfile.TemporaryDirectory(prefix="link-", dir=os.path.abspath(args.directory)) as directory:
            sys.exit(subprocess.call(
                ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, __file__, "--isolated",
                 f"--mbit={args.mbit}", f"--delay-ms={args.delay_ms}", f"--far-delay-ms={args.far_delay_ms}",
                 f"--size-mib={args.size_mib}", *(["--tls"] if args.tls else []), directory]))
    link = Link(args.mbit * 1e6)
    videos = make_videos(args.directory)
    reads = {extension: record_reads(video) for extension, video in videos.items()}
    cluster = Cluster(args.directory, link)
    cluster.create(videos, args.size_mib, args.tls)
    measure(cluster, link, args.delay_ms / 1000, args.far_delay_ms / 1000, reads)


if __name__ == "__main__":
    main()
