#!/usr/bin/env bash
# Overload makes a cluster with TLS slow, but no call fails and no node is blamed. All timeouts are the default ones.
# alone: other tests would take the little CPU time that it has
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it makes a control group"
default_timeouts

COPY_MIB=${COPY_MIB:-16}

# The group is made inside the one that this case runs in, whose limits still apply.
own=$(sed -n 's/^[0-9]*:cpu\(,cpuacct\)\?://p' /proc/self/cgroup)
if [ -n "$own" ]; then
    GROUP=/sys/fs/cgroup/cpu$own/vstack-test-$$ limit_file=cpu.cfs_quota_us unlimited=-1
else
    GROUP=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/vstack-test-$$ limit_file=cpu.max unlimited=max
fi
mkdir "$GROUP" 2>>"$CASE_DIR/said" || skip "cannot make the control group $GROUP"
eval "cluster_$(declare -f at_exit)"
at_exit() {
    [ ! -e "$GROUP/$limit_file" ] || echo $unlimited >"$GROUP/$limit_file"
    cluster_at_exit
    (await "$PATIENCE_S" rmdir "$GROUP")
}
[ -e "$GROUP/$limit_file" ] || skip "the CPU controller is not delegated to $(dirname "$GROUP")"

# starve PERCENT PID...: together they get so much of one core.
starve() {
    for pid in "${@:2}"; do echo "$pid" >"$GROUP/cgroup.procs"; done
    echo $(($1 * 1000)) >"$GROUP/$limit_file"
}
work() {
    mkdir "$MNT/$1"
    dd if="$WORK/video" of="$MNT/$1/video" bs=128k conv=fsync status=none
    for n in {1..5}; do echo "$n" >"$MNT/$1/note$n"; done
    equal "names" "$(find "$MNT/$1" -type f | wc -l)" 6
    cmp "$WORK/video" <(dd if="$MNT/$1/video" bs=1M iflag=direct status=none)
    equal "the scheme" "$(vattr "$MNT/$1/video" stored_as)" rs:3+2
}

make_bytes "$WORK/video" $((COPY_MIB * MIB))
cl_up --tls
await "$PATIENCE_S" status_is .state ok

echo "== the mount has 3 % of a core"
starve 3 "$(vs_worker_pid "$(cl_mount_pid "$MNT")")"
work mount

echo "== the whole cluster has a tenth of a core"
# shellcheck disable=SC2046  # a list of numbers
starve 10 $(our_node_pids)
work cluster
echo $unlimited >"$GROUP/$limit_file"
cl_down
