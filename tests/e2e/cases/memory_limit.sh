#!/usr/bin/env bash
# With default options a mount and its helpers fit a control group of 256 MiB (LIMIT_MIB): while videos and small files
# are copied in at once, while they are read at once, and while they are read with two nodes missing.
. "$(dirname "$0")/../lib.sh"
need_root "it makes a control group"

LIMIT_MIB=${LIMIT_MIB:-256}
COPIES=${COPIES:-6}

# The group is made inside the one that this case runs in, whose limits still apply.
own=$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
if [ -n "$own" ]; then
    GROUP=/sys/fs/cgroup/memory$own/vstack-test-$$ limit_file=memory.limit_in_bytes events_file=memory.oom_control
else
    GROUP=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/vstack-test-$$ limit_file=memory.max events_file=memory.events
fi
mkdir "$GROUP" 2>>"$CASE_DIR/said" || skip "cannot make the control group $GROUP"
at_exit() {
    local pid
    [ "${rc:-0}" -eq 0 ] || grep -s '^oom_kill ' "$GROUP/$events_file" # rc is that of on_exit
    while read -r pid; do kill -KILL "$pid"; done <"$GROUP/cgroup.procs"
    ! is_mounted || force_umount "$MNT"
    (await "$PATIENCE_S" rmdir "$GROUP")
}
[ -e "$GROUP/$limit_file" ] || skip "the memory controller is not delegated to $(dirname "$GROUP")"
echo $((LIMIT_MIB * MIB)) >"$GROUP/$limit_file"

mount_in_group() {
    (echo $BASHPID >"$GROUP/cgroup.procs" && vs_mount)
}

# The peak of the process shows an excess also where swap would hide it.
check_memory() { # WHEN
    local peak
    equal "processes killed $1" "$(awk '$1 == "oom_kill" { print $2 }' "$GROUP/$events_file")" 0
    peak=$(awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$(vs_worker_pid)/status")
    echo "peak $1: $peak MiB"
    at_most "MiB of the mount $1" "$peak" $((LIMIT_MIB - 1))
}

# in_parallel COMMAND: runs COMMAND N for each copy
in_parallel() {
    local i pids=()
    for i in $(seq "$COPIES"); do "$1" "$i" & pids+=($!); done
    for i in "${pids[@]}"; do wait "$i"; done
}
copy_in() {
    cp "$VIDEO" "$MNT/$1.mkv"
}
read_back() {
    dd if="$MNT/$1.mkv" iflag=nocache count=0 status=none
    cmp "$VIDEO" "$MNT/$1.mkv"
}

VIDEO=$(make_video mkv)
make_bytes "$WORK/poster" $INLINE
mount_in_group
python3 - "$WORK/poster" "$MNT" <<'PY'
import shutil, sys
for i in range(500):
    shutil.copyfile(sys.argv[1], f"{sys.argv[2]}/{i}.jpg")
PY
in_parallel copy_in
check_memory "after writing"
in_parallel read_back
check_memory "after reading"
in_parallel copy_in # the cache is full now
check_memory "after writing again"
vs_umount
mv "$DATA/nodes/n1" "$DATA/nodes/n2" "$WORK"
mount_in_group
in_parallel read_back
check_memory "after reading without two nodes"
vs_umount
