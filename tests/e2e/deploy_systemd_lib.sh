# shellcheck shell=bash
# The machines of deploy_lib.sh as containers with systemd and the installed package. Source it in place of lib.sh.
#
# dp_machine, dp_on, dp_setup, dp_join, dp_status, dp_cut, dp_power_off and dp_power_on work as they do there, but the paths
# are those of a real machine: /etc/vstack, /srv/disk1 to /srv/disk3, /mnt/videos. $WORK is /case in every container, and
# `ssh root@NAME COMMAND` runs a command in another one. VSTACK_DEB names a package to use instead of building one.
. "$(dirname "${BASH_SOURCE[0]}")/deploy_lib.sh"
. "$ROOT/tests/e2e/machine_root.sh"
case ${VARIANT:-release} in asan | tsan) skip "the units are the same with any build" ;; esac
command -v systemd-nspawn >/dev/null || skip "systemd-nspawn is missing (package systemd-container)"
CGROUPS=$(findmnt -nrt cgroup2 -o TARGET | head -n 1)
[ -n "$CGROUPS" ] || skip "this machine has no cgroup2"
CGROUPS=$CGROUPS/vstack-$$
mkdir "$CGROUPS" 2>"$CASE_DIR/said" || skip "cannot create a cgroup: $(cat "$CASE_DIR/said")"

dp_dir() {
    echo "/srv"
}

dp_config() {
    echo /etc/vstack
}

dp_on() {
    local init
    read -r init <"$CASE_DIR/$1/init" || return
    nsenter --target "$init" --mount --uts --ipc --net --pid --root --wd -- \
        env -i PATH=/case/bin:/usr/sbin:/usr/bin LC_ALL=C.UTF-8 HOME=/root SYSTEMD_PAGER=cat PYTHONDONTWRITEBYTECODE=1 \
        VSTACK_MIN_TIMEOUT="$VSTACK_MIN_TIMEOUT" LIMIT_FACTOR="${LIMIT_FACTOR:-1}" "${@:2}"
}

# dp_typed NAME HEADING: run that section of docs/DEPLOYMENT.md there, and print the transcript.
dp_typed() {
    dp_on "$1" env DOC_CONSOLE_PROMPT="root@$1#" python3 /case/doc_console.py /case/DEPLOYMENT.md "$2"
}

cgroup_remove() {
    [ ! -d "$1" ] || find "$1" -depth -type d -exec rmdir {} +
}

dp_power_off() {
    dp_cut "$1"
    rm -f "$CASE_DIR/$1/init"
    [ ! -d "$CGROUPS/$1" ] || echo 1 >"$CGROUPS/$1/cgroup.kill"
    await "$PATIENCE_S" cgroup_remove "$CGROUPS/$1"
}

# The children of systemd begin in its cgroup, and have lower numbers once the numbers have wrapped around.
init_of() {
    local pid
    while read -r pid; do
        ! grep -qsP '^NSpid:.*\t1$' "/proc/$pid/status" || { echo "$pid"; return; }
    done <"$CGROUPS/$1/payload/init.scope/cgroup.procs"
    fail "$1 has no init"
}

dp_power_on() {
    dp_reconnect "$1"
    mkdir "$CGROUPS/$1"
    rm -f "$WORK/$1.ssh"
    printf '[Manager]\nDefaultEnvironment=VSTACK_MIN_TIMEOUT=%s\n' "$VSTACK_MIN_TIMEOUT" >"$CASE_DIR/$1/root/etc/systemd/system.conf.d/case.conf"
    # shellcheck disable=SC2016  # for the shell inside
    SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 setsid --fork sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$CGROUPS/$1" \
        systemd-nspawn --quiet --register=no --keep-unit --network-namespace-path="/run/netns/$1" --resolv-conf=off \
        --machine="${CGROUPS##*/}-$1" --hostname="$1" --directory="$CASE_DIR/$1/root" \
        --overlay="/usr:$CASE_DIR/$1/usr:/usr" --bind="$WORK:/case" --bind-ro="$CASE_DIR/hosts:/etc/hosts" --bind=/dev/fuse \
        --console=read-only --boot systemd.unit=multi-user.target </dev/null >>"$CASE_DIR/$1/console" 2>&1
    await "$PATIENCE_S" test -S "$WORK/$1.ssh"
    init_of "$1" >"$CASE_DIR/$1/init"
}

dp_await_mount() {
    await "$PATIENCE_S" dp_on "$1" test -d /mnt/videos/inbox
}

# make_machine_root NAME: in the working directory.
make_machine_root() {
    local generator units=etc/systemd/system
    make_root
    cp -L /etc/os-release etc
    tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
    mkdir -p $units{,-generators} $units/sockets.target.wants etc/systemd/system.conf.d srv/disk{1,2,3} var/lib/dpkg/{info,updates,triggers}
    touch var/lib/dpkg/{status,available}
    for generator in /usr/lib/systemd/system-generators/*; do # each change of units would run them all
        ln -s /dev/null "$units-generators/${generator##*/}"
    done
    printf '[Socket]\nListenStream=/case/%s.ssh\nAccept=yes\n' "$1" >$units/shell.socket
    printf '[Service]\nExecStart=-/bin/sh\nStandardInput=socket\nStandardError=journal\n' >$units/shell@.service
    ln -s ../shell.socket $units/sockets.target.wants
}

dp_machine() {
    dp_network "$1"
    mkdir -p "$CASE_DIR/$1"/{root,usr}
    (cd "$CASE_DIR/$1/root" && make_machine_root "$1")
    dp_power_on "$1"
    # Its dependencies are there, but the list of packages is not.
    dp_on "$1" dpkg --force-depends -i /case/vstack.deb >"$CASE_DIR/dpkg.log" 2>&1 || fail "dpkg: $(tail "$CASE_DIR/dpkg.log")"
}

at_exit() {
    local name
    for name in "${DP_MACHINES[@]}"; do
        # shellcheck disable=SC2154  # on_exit has set it
        [ "$rc" -eq 0 ] || dp_on "$name" journalctl -b -n 25 -u 'vstack*' || tail "$CASE_DIR/$name/console"
        (dp_power_off "$name")
    done
    cgroup_remove "$CGROUPS"
}

# systemd-nspawn leaves files there when it is killed.
mkdir -p /run/systemd/nspawn "$WORK/bin"
mount -t tmpfs nspawn /run/systemd/nspawn
make_package "$WORK/vstack.deb"
cp "$ROOT/docs/DEPLOYMENT.md" "$ROOT/tests/e2e/"{doc_console,timing}.py "$WORK"
cat >"$WORK/bin/ssh" <<'PYTHON'
#!/usr/bin/env python3
import socket, sys
shell = socket.socket(socket.AF_UNIX)
shell.connect("/case/%s.ssh" % sys.argv[1].split("@")[1])
shell.sendall(" ".join(sys.argv[2:]).encode() + b"\n")
shell.shutdown(socket.SHUT_WR)
sys.stdout.write(shell.makefile().read())
PYTHON
chmod +x "$WORK/bin/ssh"
