#!/usr/bin/env bash
# Undo spares files that are open for writing on any mount, and a file that was deleted while it was open is an ordinary
# one after a restart and a restore.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

cl_up
other=$CASE_DIR/other
cl_mount "$other"
make_bytes "$WORK/recording" 400000
echo old >"$MNT/old.ts"
await "$PATIENCE_S" exists "$other/old.ts"

# Python writes, because a shell closes a copy of the descriptor for each command, which commits the file.
PYTHONPATH=$ROOT/tests/e2e python3 - "$VSTACKFS" "$MNT" "$other" "$WORK/recording" <<'END'
import json, os, subprocess, sys, time
from timing import await_releases
vstackfs, mount, other, recording = sys.argv[1:]
data = open(recording, "rb").read()

since = f"@{time.time():.6f}"
with open(f"{other}/closed.ts", "wb") as file:
    file.write(b"closed")
    file.flush()
    os.fsync(file.fileno())
files = [open(path, "wb", buffering=0) for path in (f"{other}/new.ts", f"{other}/old.ts", f"{mount}/here.ts")]
for file in files:
    file.write(data[:200000])
    os.fsync(file.fileno())
undo = subprocess.run([vstackfs, "undo", "--json", "--since", since, mount], stdout=subprocess.PIPE)
errors = {change["path"]: change.get("error") for change in json.loads(undo.stdout)["changes"]}
assert errors == {"closed.ts": None, **dict.fromkeys(("new.ts", "old.ts", "here.ts"), "it is being written")}, errors
for file in files:
    file.write(data[200000:])
    file.close()

with open(f"{mount}/here.ts", "ab", buffering=0) as file:
    file.write(b"before")
    os.unlink(f"{mount}/here.ts")
    subprocess.run([vstackfs, "restart", mount], check=True)
    subprocess.run([vstackfs, "trash", "restore", f"{mount}/here.ts"], check=True)
    file.write(b" after")
    os.fsync(file.fileno())
    with open(f"{mount}/here.ts", "r+b", buffering=0) as second:
        second.write(b"patch")
        os.fsync(second.fileno())

# A reader keeps what a writer has left in a deleted file. The restore brings back the acknowledged content.
for restorer in (mount, other):
    with open(f"{mount}/read.ts", "wb") as file:
        file.write(data)
    with open(f"{mount}/read.ts", "wb", buffering=0) as file:
        file.write(b"never committed")
        reader = open(f"{mount}/read.ts", "rb")
        os.unlink(f"{mount}/read.ts")
    await_releases(mount)  # A writer that is still there continues in the restored file.
    subprocess.run([vstackfs, "trash", "restore", f"{restorer}/read.ts"], check=True)
    deadline = time.monotonic() + 60
    while not os.path.exists(f"{mount}/read.ts") or open(f"{mount}/read.ts", "rb").read() != data:
        assert time.monotonic() < deadline, "the restored file shows bytes that are not stored"
        time.sleep(0.05)
    reader.close()
open(recording + ".changed", "wb").write(b"patch" + data[5:] + b"before after")
END
same "$WORK/recording" "$other/new.ts"
same "$WORK/recording" "$other/old.ts"
same "$WORK/recording.changed" "$MNT/here.ts"
await "$PATIENCE_S" cmp "$WORK/recording.changed" "$other/here.ts"
