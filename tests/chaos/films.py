#!/usr/bin/env python3
"""Films on a real cluster while its processes are killed and frozen, bits rot, and nodes come and go.

    films.py VSTACKFS DIR SEED SECONDS MOUNT...

DIR is that of `vstackfs up`, with metadata replicas and at least six nodes. All the time films are
copied in, played and removed, on every mount. Each kind of fault happens at least once, in an order
that the seed draws, and again until the time is over. At most two nodes are missing at a time, so no
user may ever see an error or a wrong byte, but for those of a mount that is killed. At the end all is
healed: every film that was acknowledged is there, and every chunk is in its full form. Exit code 1: a
violation; the seed repeats the faults. CHAOS_FAULTS="replace exchange": only these.
"""

import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time

SIZES = (70_000, 900_000, 4_200_000, 9_000_000)
UPLOAD_EVERY_S = 2
PLAY_BYTES_PER_S = 1 << 20
PIECE = 1 << 18
SEEN_S = 15  # another mount may learn of a new film so late
SLOWER = min(4, int(os.environ.get("LIMIT_FACTOR", "1")))  # under a sanitizer
STALL_S = 30 * SLOWER
HEAL_S = 240 * SLOWER
UP = ("up", "--repair-after", "2", "--dir")

vstackfs, cluster, seed, seconds = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
mounts = sys.argv[5:]
FILMS_MAX = min(60, seconds // 4)  # then the oldest ones are removed
noise = random.Random(seed).randbytes(max(SIZES))
began = time.monotonic()
lock = threading.Lock()
films = {}  # name: (size, when it was acknowledged); under the lock
counts = {"stored": 0, "removed": 0, "played": 0, "longest read, ms": 0}
violations = []
rotten = set()  # the nodes whose bits were flipped
kills = dict.fromkeys(mounts, 0)  # of each mount; odd from its end to its next start
# Who copies into a mount holds its gate. So nobody copies into the empty folder below it.
gates = {mount: threading.Lock() for mount in mounts}
is_over = threading.Event()


def say(text):
    print(f"{time.monotonic() - began:7.1f} s  {text}", flush=True)


def violation(text):
    violations.append(text)
    say(f"VIOLATION: {text}")


def may_fail(mount, kills_before):
    return kills_before % 2 == 1 or kills[mount] != kills_before


def content(name, size):
    return name.encode().ljust(64) + noise[64:size]


# ---- people -----------------------------------------------------------------------------------


def upload(name, mount, size, folder):
    with open(os.path.join(mount, folder, name), "xb", buffering=0) as f:
        data = memoryview(content(name, size))
        while data:
            data = data[f.write(data[:PIECE]) :]


def uploader(number, mount):
    rand = random.Random(f"{seed} uploads {number}")
    count = 0
    while not is_over.wait(UPLOAD_EVERY_S * rand.random() * 2):
        count += 1
        name, size, folder = f"film-{number}-{count}.mkv", rand.choice(SIZES), rand.choice(("", "inbox"))
        before = kills[mount]
        try:
            with gates[mount]:
                upload(name, mount, size, folder)
        except OSError as e:
            if not may_fail(mount, before):
                violation(f"{name} cannot be copied into {mount}/{folder}: {e}")
            continue
        with lock:
            films[name] = (size, time.monotonic())
            counts["stored"] += 1
            oldest = next(iter(films)) if len(films) > FILMS_MAX else None
            if oldest:
                del films[oldest]
        if oldest:
            remove(mount, oldest)


def remove(mount, name):
    before = kills[mount]
    try:
        os.unlink(os.path.join(mount, name))
        counts["removed"] += 1
    except OSError as e:
        if not may_fail(mount, before):
            violation(f"{name} cannot be removed from {mount}: {e}")


def is_kept(name):
    with lock:
        return name in films


def check(mount, name, size, pace):
    """Read a film; with `pace` as a player does."""
    want = content(name, size)
    with open(os.path.join(mount, name), "rb", buffering=0) as f:
        at = 0
        while at < size and not (pace and is_over.is_set()):
            before = time.monotonic()
            piece = f.read(PIECE)
            took = time.monotonic() - before
            counts["longest read, ms"] = max(counts["longest read, ms"], int(took * 1000))
            if took > STALL_S:
                violation(f"a read of {name} took {took:.0f} s")
            if not piece or piece != want[at : at + len(piece)]:
                violation(f"{name} has other bytes at {at}, read from {mount}")
                return
            at += len(piece)
            if pace:
                time.sleep(max(0, len(piece) / PLAY_BYTES_PER_S - took))


def player(number, mount):
    rand = random.Random(f"{seed} plays {number}")
    while not is_over.wait(0.2):
        with lock:
            known = [(n, s) for n, (s, when) in films.items() if time.monotonic() - when > SEEN_S]
        if not known:
            continue
        name, size = rand.choice(known)
        before = kills[mount]
        try:
            check(mount, name, size, True)
            counts["played"] += 1
        except OSError as e:
            if is_kept(name) and not may_fail(mount, before):
                violation(f"{name} cannot be played from {mount}: {e}")


# ---- the cluster ------------------------------------------------------------------------------


def run(*words):
    done = subprocess.run([vstackfs, *words], capture_output=True, text=True, check=False)
    return done.returncode, (done.stdout + done.stderr).strip()


def must(*words):
    code, said = run(*words)
    if code != 0:
        violation(f"vstackfs {' '.join(words)}: exit code {code}: {said}")
    return said


def members(kind):
    with open(os.path.join(cluster, "cluster.json"), encoding="utf-8") as f:
        return {m["id"]: m for m in json.load(f)[kind]}


def status():
    code, said = run("status", "--json", "--mount", mounts[0])
    return json.loads(said) if code in (0, 3, 4) else {}


def wait_for(what, condition, limit=HEAL_S):
    until = time.monotonic() + limit
    while not condition():
        if time.monotonic() > until:
            violation(f"not after {limit} s: {what}; status: {json.dumps(status())[:2000]}")
            return
        time.sleep(1)  # each look counts every chunk


def all_up():
    return all(n["state"] in ("up", "draining") for n in status().get("nodes", [{"state": "?"}]))


def whole():
    """Is every chunk in its full form, and nothing left to repair?"""
    s = status()
    for node in s.get("nodes", []):
        if node["id"] in rotten and node.get("warning"):  # repeated damage is rightly reported as a failing disk
            must("node", "acknowledge", node["id"], "--mount", mounts[0])
    return s.get("chunks_degraded") == 0 == s.get("chunks_lost") == s.get("bad_fragments") and s["state"] == "ok"


def send(kind, name, number):
    os.kill(members(kind)[name]["pid"], number)


def is_alive(pid):
    """A process that only waits for its exit code to be fetched is not."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as f:
            return ") Z " not in f.read() or len(os.listdir(f"/proc/{pid}/task")) > 1
    except OSError:
        return False


def kill(pid):
    os.kill(pid, signal.SIGKILL)
    while is_alive(pid):
        time.sleep(0.02)


def up():
    must(*UP, cluster)
    wait_for("all nodes are up", all_up)


# ---- faults -----------------------------------------------------------------------------------


def kill_two(rand):
    names = rand.sample(sorted(members("nodes")), 2)
    for name in names:
        send("nodes", name, signal.SIGKILL)
        time.sleep(rand.random() * 2)
    up()
    return names


def freeze_two(rand):
    names = rand.sample(sorted(members("nodes")), 2)
    for name in names:
        send("nodes", name, signal.SIGSTOP)
    time.sleep(1 + rand.random() * 5)
    for name in names:
        send("nodes", name, signal.SIGCONT)
    wait_for("all nodes are up", all_up)
    return names


def kill_replica(rand):
    name = rand.choice(sorted(members("metas")))
    send("metas", name, signal.SIGKILL)
    time.sleep(rand.random() * 3)
    up()
    return [f"replica {name}"]


def freeze_replica(rand):
    name = rand.choice(sorted(members("metas")))
    send("metas", name, signal.SIGSTOP)
    time.sleep(1 + rand.random() * 3)
    send("metas", name, signal.SIGCONT)
    return [f"replica {name}"]


def process_of(mount):
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", encoding="utf-8") as f:
                words = f.read().split("\0")[:-1]
            with open(f"/proc/{pid}/comm", encoding="utf-8") as f:
                is_worker = f.read() == "vstackfs-worker\n"
        except OSError:  # it has ended
            continue
        if len(words) > 2 and words[0] == vstackfs and words[-1] == mount and not is_worker:
            return int(pid)
    sys.exit(f"no process serves {mount}")


def kill_mount(_):
    """The last mount ends in the middle of all that it does. What it had acknowledged is there at the end."""
    mount = mounts[-1]
    kills[mount] += 1
    kill(process_of(mount))
    with gates[mount]:
        must("--cluster", cluster_file, mount)
    kills[mount] += 1
    return [os.path.basename(mount)]


def flip_bits(rand):
    """Bits rot on one disk. Its scrub finds them, when it begins anew."""
    name = rand.choice(sorted(members("nodes")))
    store = members("nodes")[name]["data"]
    if not any(file.startswith("sb-") for _, _, files in os.walk(store) for file in files):
        return [name, "has nothing yet"]
    kill(members("nodes")[name]["pid"])
    rotten.add(name)
    done = subprocess.run(
        [damage, "flip", store, str(4 << 20), str(rand.randrange(1 << 30))], capture_output=True, text=True, check=True
    )
    if os.path.exists(os.path.join(store, "scrub")):
        os.unlink(os.path.join(store, "scrub"))
    since = int(time.time())
    up()
    run("scrub", "--mount", mounts[0], name)  # at full speed; the pass starts by itself, too
    wait_for(
        f"{name} has checked all its bytes",
        lambda: any(n["id"] == name and n.get("verified_s", 0) >= since for n in status().get("nodes", [])),
    )
    return [name, done.stdout.split(" in ")[0]]


def replace(rand):
    """A disk is gone for ever: a new node takes the place of the old one, as soon as that counts as down."""
    name = rand.choice(sorted(members("nodes")))
    words = ("node", "replace", name, new_folder(), "--cluster", cluster_file)
    # An empty node may be replaced while it works, and all nodes are empty at the start.
    wait_for(
        f"{name} has fragments",
        lambda: any(n["id"] == name and n["fragments"] for n in status().get("nodes", [])),
    )
    if run(*words)[0] == 0:
        violation(f"{name} was replaced although it works")
    store = members("nodes")[name]["data"]
    kill(members("nodes")[name]["pid"])
    shutil.rmtree(store)
    wait_for(f"{name} is replaced", lambda: run(*words)[0] == 0, 60)
    return [name]


def exchange(rand):
    """One more node; another one is emptied and goes."""
    name = rand.choice(sorted(members("nodes")))
    store = members("nodes")[name]["data"]
    added = must("node", "add", new_folder(), "--cluster", cluster_file).split(" ")[0]
    must("node", "drain", name, "--mount", mounts[0])
    wait_for(
        f"{name} is empty",
        lambda: any(n["id"] == name and n["fragments"] == 0 for n in status().get("nodes", [])),
    )
    wait_for(f"{name} may go", lambda: run("node", "remove", name, "--cluster", cluster_file)[0] == 0, 60)
    if name in members("nodes") or added not in members("nodes"):
        violation(f"{name} went and {added} came, but cluster.json has {sorted(members('nodes'))}")
    shutil.rmtree(store)
    return [f"{added} came, {name} went"]


def new_folder():
    new_folder.count += 1
    path = os.path.join(cluster, "nodes", f"new{new_folder.count}")
    os.mkdir(path)
    return path


new_folder.count = 0
cluster_file = os.path.join(cluster, "cluster.json")
damage = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../e2e/damage.py")
FAULTS = (kill_two, freeze_two, kill_replica, freeze_replica, kill_mount, flip_bits, replace, exchange)
if "CHAOS_FAULTS" in os.environ:
    FAULTS = tuple(f for f in FAULTS if f.__name__ in os.environ["CHAOS_FAULTS"].split())
# After these a node lacks what it should have: no other one may go before that is made again.
DAMAGE = (flip_bits, replace, exchange)


def faults():
    rand = random.Random(f"{seed} faults")
    is_first = True
    while not violations and (is_first or time.monotonic() - began < seconds):
        for fault in rand.sample(FAULTS, len(FAULTS)):
            if violations or (not is_first and time.monotonic() - began > seconds):
                break
            started = time.monotonic()
            what = fault(rand)
            if fault in DAMAGE:
                wait_for(f"all is whole after {fault.__name__}", whole)
            say(f"{fault.__name__}: {', '.join(what)} ({time.monotonic() - started:.1f} s)")
        is_first = False


def main():
    print(f"seed {seed}, {seconds} s", flush=True)
    people = [threading.Thread(target=w, args=(i, m)) for i, m in enumerate(mounts) for w in (uploader, player)]
    for p in people:
        p.start()
    try:
        faults()
    finally:
        is_over.set()
        for p in people:
            p.join()
    up()
    wait_for("all is whole at the end", whole)
    wait_for("all films are there", lambda: not [n for n in films if not os.path.exists(os.path.join(mounts[0], n))])
    for mount in mounts:  # from the stores, not from memory
        must("umount", mount)
        must("--cluster", cluster_file, mount)
    for i, (name, (size, _)) in enumerate(films.items()):
        try:
            check(mounts[i % len(mounts)], name, size, False)
        except OSError as e:
            violation(f"{name} was acknowledged, and cannot be read: {e}")
    say(", ".join(f"{what} {n}" for what, n in counts.items()) + f"; {len(films)} films compared")
    print(f"seed {seed}: {len(violations)} violations")
    sys.exit(1 if violations else 0)


main()
