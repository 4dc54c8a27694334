#!/usr/bin/env bash
# The holder of a lock, and a reader without one, get the true size of a file while another mount changes its attributes.
# The kernel ignores attributes that are invalidated on their way, so one mount reaches the metadata slowly.
. "$(dirname "$0")/../cluster_lib.sh"
OTHER=$CASE_DIR/other

cl_daemons --metas 1
cl_mount "$MNT"
cl_mount "$OTHER"
worker=$(jq -e .worker_pid "$MNT/.vstack/status")
strace -f -qq -o "$WORK/calls" -p "$worker" -e trace=sendto -e inject=sendto:delay_enter=20ms &
tracer=$!
await "$PATIENCE_S" grep -q DELAYED "$WORK/calls"

python3 - "$MNT" "$OTHER" <<'END'
import fcntl, itertools, multiprocessing, os, sys, time

slow, other = sys.argv[1:]
CHANGES = {"mode": lambda path, n: os.chmod(path, (0o600, 0o644)[n % 2]),
           "xattr": lambda path, n: os.setxattr(path, "user.count", b"%d" % n)}


def change_forever(change, path):
    for n in itertools.count():
        change(path, n)
        time.sleep(0.005)


def append(f):
    fcntl.flock(f, fcntl.LOCK_EX)
    end = f.seek(0, os.SEEK_END)
    f.write(b"x")
    fcntl.flock(f, fcntl.LOCK_UN)
    return end


for n, (kind, change) in itertools.product(range(8), CHANGES.items()):
    name = f"{kind}-{n}"
    open(f"{other}/{name}", "x").close()
    with open(f"{other}/{name}", "r+b", buffering=0) as first, open(f"{slow}/{name}", "r+b", buffering=0) as second:
        changer = multiprocessing.get_context("fork").Process(target=change_forever, args=(change, first.name), daemon=True)
        changer.start()
        assert append(first) == 0, name
        os.fstat(second.fileno())
        os.fstat(second.fileno())
        assert append(second) == 1, name
        assert append(first) == 2, name
        fcntl.flock(second, fcntl.LOCK_SH)  # The slow mount learns of the append.
        fcntl.flock(second, fcntl.LOCK_UN)
        assert os.pread(second.fileno(), 100, 0) == b"xxx", name
        changer.kill()
        changer.join()
END
kill "$tracer"
wait "$tracer" || :
