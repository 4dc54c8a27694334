#!/usr/bin/env bash
# The package under a systemd that is the first process of a container: the mount is ready when its start returns, is
# watched, logs with levels, ends in time, and is back after a reboot. A film plays on while a node and a replica of a
# cluster are restarted, hang, and get an upgrade. The films stay when the package goes. systemd keeps a key.
# In the last boot the address and the disks arrive 30 s late: every unit comes up, and no mount point is written to.
# timely: the longest read while a node hangs (systemd_machine.sh)
# limit: 1800
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/machine_root.sh"
need_root "it starts a container"
case ${VARIANT:-release} in asan | tsan) skip "the units are the same with any build" ;; esac
command -v systemd-nspawn >/dev/null || skip "systemd-nspawn is missing (package systemd-container)"
cgroups=$(findmnt -nrt cgroup2 -o TARGET | head -n 1)
[ -n "$cgroups" ] || skip "this machine has no cgroup2"

# Its own group has all processes of the container, and no others.
group=$cgroups/vstack-$$
mkdir "$group" 2>"$CASE_DIR/said" || skip "no groups of processes here: $(cat "$CASE_DIR/said")"
remove_group() {
    find "$group" -depth -type d -exec rmdir {} +
}
at_exit() {
    echo 1 >"$group/cgroup.kill"
    wait 2>/dev/null
    (await "$PATIENCE_S" remove_group)
    rmdir "/run/systemd/nspawn/propagate/${group##*/}" 2>/dev/null
}

tree=$CASE_DIR/tree
mkdir "$tree" "$CASE_DIR/usr"
make_package "$WORK/vstack.deb"
cp "$(make_video mkv small)" "$WORK/film.mkv"
make_bytes "$WORK/long" $((64 * MIB))
cp "$ROOT/tests/e2e/"{systemd_machine.sh,play.py} "$ROOT"/docs/{operations/SECURITY,guide/BY_HAND}.md "$WORK"
cd "$tree"
make_root
cp -L /etc/os-release etc
echo 0123456789abcdef0123456789abcdef >etc/machine-id
mkdir -p etc/systemd/system{,-generators} etc/systemd/system/multi-user.target.wants
for generator in /usr/lib/systemd/system-generators/*; do # each change of units would run them all
    ln -s /dev/null "etc/systemd/system-generators/${generator##*/}"
done
cat >etc/systemd/system/case.service <<UNIT
[Service]
Type=oneshot
Environment=WORK=/case LC_ALL=C.UTF-8 SYSTEMD_PAGER=cat PATIENCE_S=$PATIENCE_S VS_TIMING=${VS_TIMING:-}
ExecStart=/bin/bash /case/systemd_machine.sh
ExecStopPost=systemctl --no-block start poweroff.target
StandardOutput=append:/case/said
StandardError=append:/case/said
TimeoutStartSec=infinity
UNIT
ln -s ../case.service etc/systemd/system/multi-user.target.wants

for part in mount cluster end; do
    echo "$part" >"$WORK/part"
    # shellcheck disable=SC2016  # for the shell inside
    SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" \
        systemd-nspawn --quiet --register=no --keep-unit --private-network --machine="${group##*/}" \
        --directory="$tree" --overlay="/usr:$CASE_DIR/usr:/usr" --bind="$WORK:/case" --bind=/dev/fuse \
        --console=read-only --boot systemd.unit=multi-user.target </dev/null >"$CASE_DIR/console" 2>&1 &
    wait $! || : # what it says decides
    [ -e "$WORK/said" ] || skip "systemd does not start in a container here: $(tail -n 1 "$CASE_DIR/console")"
    grep -qx "$part: all is well" "$WORK/said" || fail "$part: $(tail -n 40 "$WORK/said")"
done
equal "disks that the last shutdown unmounted after the library" \
    "$(tac "$CASE_DIR/console" | sed -n '0,/Stopped .*V-Stack video library/p' | grep -c 'Unmounting .*/mnt/disk')" 5
grep ' s: ' "$WORK/said"
