# shellcheck shell=bash
# A machine for `vstackfs setup`: a container with systemd, Samba, the package, the user anna and bare disks. Source it in
# place of lib.sh. A script stands in for udev; tests/platforms/setup.sh has the real one.
#
#   nas_install NAME        a new system disk, for the disks of disks_lib.sh, which are /dev/disk/by-id/DISK there
#   nas COMMAND...          as with anna's sudo
#   nas_setup OPTION...     `vstackfs setup --yes`; the output is also in $WORK/out
#   nas_dialog STEP...      `vstackfs setup $SETUP_OPTIONS` on a terminal (terminal.py); the same
#   says REGEX              that output has it
#
# /case/password and /case/url are the files for the options. $WORK/posts gets the alerts.
. "$(dirname "${BASH_SOURCE[0]}")/deploy_systemd_lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
eval "stop_machines() $(declare -f at_exit | tail -n +2)"
at_exit() { stop_machines; detach_disks; }
command -v smbclient >/dev/null || skip "Samba is missing (packages samba and smbclient)"

PASSWORD='correct horse'
echo "$PASSWORD" >"$WORK/password"
make_bytes "$WORK/video" $((CHUNK + 1))
cp "$ROOT/tests/e2e/"{terminal,alert_receiver}.py "$WORK"
install /dev/stdin "$WORK/bin/udevadm" <<'SCRIPT'
#!/bin/bash
for disk in $VSTACK_TEST_DISKS; do
    for device in /sys/class/block/${disk#/dev/}{,p1}; do
        [ -e "$device" ] || continue
        # A partition that is added again gets the lowest free number of the whole machine.
        node=/dev/${device##*/} number=$(<"$device/dev")
        [ "$(stat -c %Hr:%Lr "$node" 2>/dev/null)" != "$number" ] || continue
        rm -f "$node"
        mknod "$node" b ${number/:/ }
    done
done
SCRIPT

nas() {
    dp_on "$NAS" env VSTACK_TEST_DISKS="$VSTACK_TEST_DISKS" SUDO_USER=anna "$@"
}

nas_plug_disks() {
    local image
    nas udevadm
    nas mkdir -p /dev/disk/by-id
    for image in "$DISKS"/*.img; do nas ln -sf "$(readlink "${image%.img}")" "/dev/disk/by-id/$(basename "$image" .img)"; done
}

# Setup needs them to look into a disk that is not mounted.
nas_plug_loop_devices() {
    nas python3 -c 'import os, stat
os.mknod("/dev/loop-control", stat.S_IFCHR, os.makedev(10, 237))
for n in range(256):
    if not os.path.exists("/dev/loop%d" % n):
        os.mknod("/dev/loop%d" % n, stat.S_IFBLK, os.makedev(7, n))'
}

# The container has neither udev nor the generator for /etc/fstab.
nas_mount_disks_at_boot() {
    nas tee /etc/systemd/system/disks.service >/dev/null <<'UNIT'
[Unit]
Before=vstackfs.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'cp -a /root/loop* /dev && mount -a'
[Install]
WantedBy=multi-user.target
UNIT
    nas sh -ec 'cp -a /dev/loop*p1 /root; systemctl enable disks'
}

nas_receive_alerts() {
    rm -f "$WORK/port"
    nas systemd-run --quiet python3 /case/alert_receiver.py /case
    await "$PATIENCE_S" test -s "$WORK/port"
    echo "http://127.0.0.1:$(<"$WORK/port")/secret-topic" >"$WORK/url"
}

nas_install() {
    [ -z "${NAS:-}" ] || { nas systemctl stop vstackfs; dp_power_off "$NAS"; }
    NAS=$1
    dp_machine "$NAS"
    nas sh -ec 'sed -i "/^\(anna\|media\):/d" /etc/passwd /etc/group /etc/shadow
        useradd anna
        mkdir -p /etc/samba /var/lib/samba/private /var/log/samba /var/cache/samba /run/samba
        cp /usr/share/samba/smb.conf /etc/samba'
    nas_plug_disks
    nas_receive_alerts
}

nas_setup() {
    nas vstackfs setup --yes "$@" 2>&1 </dev/null | tee "$WORK/out"
}

nas_dialog() {
    local rc=0 options
    read -ra options <<<"${SETUP_OPTIONS:-}"
    nas /case/terminal.py log=/case/out "$@" -- vstackfs setup "${options[@]}" >/dev/null || rc=$?
    cat "$WORK/out"
    return $rc
}

says() {
    finds -E -- "$1" "$WORK/out" || fail "the output lacks: $1"
}

# exits CODE COMMAND...
exits() {
    local rc=0
    "${@:2}" || rc=$?
    equal "exit status of ${*:2}" $rc "$1"
}

nas_status() {
    reported nas vstackfs status --json | jq -er "$1"
}

# The names, inodes and times of all settings.
nas_settings() {
    nas find /etc -type f,l ! -name lock -printf '%p %i %T@\n' | sort
}

nas_smb() {
    nas smbclient "//127.0.0.1/$1" -U "anna%$PASSWORD" -c "$2"
}
