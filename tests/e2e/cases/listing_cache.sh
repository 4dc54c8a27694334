#!/usr/bin/env bash
# A repeated listing comes from the kernel's cache, and still shows each change that did not pass through this kernel.
. "$(dirname "$0")/../cluster_lib.sh"
printf '6.16\n%s\n' "$(uname -r)" | sort -C -V || skip "needs Linux 6.16 or later; kernel_machine.sh covers older ones"

# lists_from_cache DIR: an open handle lists it again while the worker is stopped.
lists_from_cache() {
    python3 - "$1" "$(vs_worker_pid "$(cl_mount_pid "$MNT")")" <<'PY'
import os, signal, sys, threading
directory, worker = sys.argv[1], int(sys.argv[2])
names = os.listdir(directory)
entries, cached = os.scandir(directory), []
os.kill(worker, signal.SIGSTOP)
try:
    reader = threading.Thread(target=lambda: cached.extend(next(entries).name for _ in names))
    reader.start()
    reader.join(0.5)
    is_cached = cached == names
finally:
    os.kill(worker, signal.SIGCONT)
sys.exit(not is_cached)
PY
}

# names DIR|FD: a descriptor is rewound, not opened again.
names() {
    python3 -c 'import os, sys; d = sys.argv[1]; print(*sorted(os.listdir(int(d) if d.isdigit() else d)))' "$1"
}
lists() { [ "$(names "$1")" = "$2" ]; }

# The announcer repeats each change as a system call, for inotify. That would refresh the listing too, but it is asynchronous
# and may drop changes.
signal_announcer() {
    local pid
    pid=$(pgrep -P "$(vs_worker_pid "$(cl_mount_pid "$MNT")")" -f -- --announcer) && kill "-$1" "$pid"
}

video=$(make_video mkv small)
shows=$MNT/shows

# ---- one mount: publication, the trash, uncommitted files, and a new worker ----
vs_mount
await "$PATIENCE_S" signal_announcer STOP
mkdir "$shows"
echo text >"$shows/a"
await "$PATIENCE_S" lists_from_cache "$shows"

# The publication creates `new` on its way.
mkdir -p "$MNT/inbox/shows/new"
cp "$video" "$MNT/inbox/shows/new/b.mkv"
same "$video" "$shows/new/b.mkv"
equal "after a publication" "$(names "$shows")" "a new"

rm "$shows/a"
await "$PATIENCE_S" lists_from_cache "$shows"
exec {open}<"$shows"
vs trash restore "$shows/a" >/dev/null
equal "after a restore" "$(names "$shows")" "a new"
equal "after a restore, on an open handle" "$(names "$open")" "a new"
cp "$video" "$MNT/inbox/shows/c.mkv"
await "$PATIENCE_S" lists "$open" "a c.mkv new"
exec {open}<&-

exec {writer}>"$shows/d"
equal "with an uncommitted file" "$(names "$shows")" "a c.mkv d new"
exec {writer}>&-
equal "after its commit" "$(names "$shows")" "a c.mkv d new"

await "$PATIENCE_S" lists_from_cache "$shows"
exec {open}<"$shows"
signal_announcer CONT
worker=$(vs_worker_pid "$(cl_mount_pid "$MNT")")
send_signal KILL "$worker"
await "$PATIENCE_S" process_gone "$worker"
equal "with a new worker" "$(names "$open")" "a c.mkv d new"
await "$PATIENCE_S" signal_announcer STOP
cp "$video" "$MNT/inbox/shows/e.mkv"
await "$PATIENCE_S" lists "$open" "a c.mkv d e.mkv new"
exec {open}<&-
signal_announcer CONT
vs_umount

# ---- another mount, which also restores the time of the directory, as rsync does ----
DATA=$CASE_DIR/cluster
OTHER=$CASE_DIR/other
mkdir "$OTHER"
cl_up --metas 1
await "$PATIENCE_S" signal_announcer STOP
vs --cluster "$DATA/cluster.json" --data "$CASE_DIR/other_data" "$OTHER" >/dev/null
add_on_other_mount() {
    touch "$OTHER/shows/$1"
    touch -d @1000 "$OTHER/shows"
}
mkdir "$OTHER/shows"
add_on_other_mount a
await "$PATIENCE_S" lists "$shows" a
await "$PATIENCE_S" lists_from_cache "$shows"
add_on_other_mount b
await "$PATIENCE_S" lists "$shows" "a b"
await "$PATIENCE_S" lists_from_cache "$shows"
exec {open}<"$shows"
add_on_other_mount c
await "$PATIENCE_S" lists "$open" "a b c"
add_on_other_mount d
await "$PATIENCE_S" lists "$open" "a b c d"
exec {open}<&-
signal_announcer CONT
vs umount "$OTHER" >/dev/null
cl_down
