# shellcheck shell=bash
# Machines for `vstackfs setup` and `join`, each a network namespace with a directory. Source it in place of lib.sh.
#
#   dp_machine NAME              a new machine; its name resolves to its address
#   dp_on NAME COMMAND...        run a command there; `vstackfs` and `systemctl` are in its PATH
#   dp_setup NAME [OPTION...]    setup, with two disks
#   dp_join NAME [OPTION...]     invite (on the first machine) and join, with two disks
#   dp_cluster                   alpha, beta and gamma; only alpha mounts
#   dp_status NAME FILTER        a jq filter on the status of the cluster; dp_status_is NAME FILTER VALUE
#   dp_power_off, dp_power_on, dp_cut, dp_reconnect NAME
#   dp_set_address NAME NUMBER   give it the address $LAN.NUMBER
#
# $CASE_DIR/NAME has etc/ (for /etc/vstack), data/, disk1/ to disk3/, mnt/, and the logs in units/. All machines see the
# same files. DP_META_OPTIONS and DP_NODE_OPTIONS, if exported, are added to the daemons' command lines.
# The daemon of the unit DP_BROKEN_UNIT fails to start.
# deploy_systemctl.py stands in for systemd. The case has its own mounts and network.
[ -n "${MACHINES:-}" ] || [ "$(id -u)" -ne 0 ] || MACHINES=1 exec unshare --mount --net "$BASH" "$0"
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
need_root "it creates network namespaces"

LAN=10.77.0
DP_MACHINES=()
export BUILD PATIENCE_S

mkdir -p /run/netns "$CASE_DIR/bin"
mount -t tmpfs machines /run/netns
echo "127.0.0.1 localhost" >"$CASE_DIR/hosts"
mount --bind "$CASE_DIR/hosts" /etc/hosts
ip link add switch type bridge
ip link set switch up
ln -s "$VSTACKFS" "$CASE_DIR/bin/vstackfs"
ln -s "$ROOT/tests/e2e/deploy_systemctl.py" "$CASE_DIR/bin/systemctl"
ln -s /bin/false "$CASE_DIR/bin/journalctl"

dp_on() {
    VSTACK_CONFIG_DIR=$CASE_DIR/$1/etc PATH=$CASE_DIR/bin:$PATH nsenter --net="/run/netns/$1" -- "${@:2}"
}

# /etc/hosts is rewritten in place, and never empty: a lookup may be running.
dp_set_address() {
    local hosts
    ip -n "$1" address flush dev eth0
    ip -n "$1" address add "$LAN.$2/24" dev eth0
    hosts=$(grep -v " $1\$" "$CASE_DIR/hosts")
    printf '%s\n%-15s %s\n' "$hosts" "$LAN.$2" "$1" 1<>"$CASE_DIR/hosts"
}

dp_network() {
    DP_MACHINES+=("$1")
    ip netns add "$1"
    ip link add "$1" type veth peer name eth0 netns "$1"
    ip link set "$1" master switch up
    dp_set_address "$1" ${#DP_MACHINES[@]}
    ip -n "$1" link set lo up
    ip -n "$1" link set eth0 up
}

dp_machine() {
    dp_network "$1"
    mkdir -p "$CASE_DIR/$1"/{etc,units,disk1,disk2,disk3}
    printf 'DATA=%s\nMOUNTPOINT=%s\nOPTIONS=\n' "$CASE_DIR/$1/data" "$CASE_DIR/$1/mnt" >"$CASE_DIR/$1/etc/mount.conf"
}

# dp_dir NAME, dp_config NAME: where that machine has its disks, and its settings.
dp_dir() {
    echo "$CASE_DIR/$1"
}

dp_config() {
    echo "$CASE_DIR/$1/etc"
}

dp_setup() {
    dp_on "$1" vstackfs setup --name "$1" --address "$1" --disk "$(dp_dir "$1")/disk1" --disk "$(dp_dir "$1")/disk2" "${@:2}"
}

# dp_invite NAME|client/NAME|viewer/NAME: writes $WORK/NAME.invitation.
dp_invite() {
    dp_on "${DP_MACHINES[0]}" vstackfs invite "$1" >"$WORK/${1#*/}.invitation"
}

dp_join() {
    [ -s "$WORK/$1.invitation" ] || dp_invite "$1"
    dp_on "$1" vstackfs join - --address "$1" --disk "$(dp_dir "$1")/disk1" --disk "$(dp_dir "$1")/disk2" "${@:2}" <"$WORK/$1.invitation"
}

dp_cluster() {
    local name
    [ ! -d "$WORK/load" ] || touch "$WORK/load/stop" # deploy_load_lib.sh
    for name in alpha beta gamma; do dp_machine $name; done
    dp_setup alpha
    dp_join beta --no-mount
    dp_join gamma --no-mount
}

dp_status() {
    reported dp_on "$1" vstackfs status --json --cluster "$(dp_config "$1")/cluster.json" | jq -er "$2"
}

dp_status_is() {
    [ "$(dp_status "$1" "$2")" = "$3" ]
}

# dp_refused TEXT COMMAND...: it must fail, and say so.
dp_refused() {
    : >"$CASE_DIR/said"
    refute "${@:2}"
    finds -F -- "$1" <"$CASE_DIR/said" || fail "expected '$1': $(cat "$CASE_DIR/said")"
}

dp_cut() {
    ip link set "$1" down
}

dp_reconnect() {
    ip link set "$1" up
}

# The link goes first, so that its peers get no reset.
dp_power_off() {
    dp_cut "$1"
    dp_on "$1" systemctl kill-all
    ! our_mounts | finds -xF "$CASE_DIR/$1/mnt" || umount -l "$CASE_DIR/$1/mnt"
}

dp_power_on() {
    dp_reconnect "$1"
    dp_on "$1" systemctl boot
}

# dp_interrupt NAME N ARGUMENT...: run vstackfs there, and cut the power at its Nth rename. Fails if it finishes first.
# Its output is in $WORK/out.
dp_interrupt() {
    local calls=rename,renameat,renameat2 status=0
    command -v strace >/dev/null || skip "strace is missing"
    # LeakSanitizer does not work in a traced process.
    { ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 dp_on "$1" strace -o /dev/null -e trace=$calls -e "inject=$calls:signal=KILL:when=$2" \
        vstackfs "${@:3}" >"$WORK/out" 2>&1; } 2>/dev/null || status=$?
    [ $status -ne 0 ] || return 1
    [ $status -eq 137 ] || fail "$3, to be interrupted at rename $2: $(cat "$WORK/out")"
    dp_power_off "$1"
    dp_power_on "$1"
}

# dp_await_mount NAME: after dp_power_on.
dp_await_mount() {
    await "$PATIENCE_S" test -d "$CASE_DIR/$1/mnt/inbox"
}

at_exit() {
    local name
    [ ! -d "$WORK/load" ] || touch "$WORK/load/stop" # deploy_load_lib.sh
    for name in "${DP_MACHINES[@]}"; do
        dp_power_off "$name"
        # shellcheck disable=SC2154  # on_exit has set it
        [ "$rc" -eq 0 ] || tail -n 12 "$CASE_DIR/$name"/units/*.log
    done
}
