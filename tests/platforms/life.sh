#!/usr/bin/env bash
# life.sh systemd|docker: boots a Debian 12 host (host_tree.sh) in a container, once for each function boot_N of
# life_systemd.sh or life_docker.sh. Its disks are loop devices, and it has no network.
# It needs root, systemd-nspawn, debootstrap, micromamba and the git history.
kind=${1:?usage: $0 systemd|docker}
here=$(dirname "$(realpath "$0")")
CASE_DIR=$(realpath -m "$here/../../build/life-$kind")
. "$here/../e2e/lib.sh"
need_root "it starts a container"
command -v systemd-nspawn >/dev/null || skip "systemd-nspawn is missing (package systemd-container)"

BOOT_S=900
group=$(findmnt -nrt cgroup2 -o TARGET | head -n 1)/vstack-life-$$
loops=()

remove_group() {
    find "$group" -depth -type d -exec rmdir {} +
}

at_exit() {
    if [ -d "$group" ]; then
        echo 1 >"$group/cgroup.kill"
        wait 2>/dev/null
        (await "$PATIENCE_S" remove_group)
    fi
    rmdir "/run/systemd/nspawn/propagate/${group##*/}" 2>/dev/null
    ! mountpoint -q "$CASE_DIR/root" || umount -l "$CASE_DIR/root"
    [ ${#loops[@]} -eq 0 ] || losetup -d "${loops[@]}"
}

# The host's fstab names these device nodes, because systemd ignores those of /dev in a container.
create_disks() {
    local name
    mkdir "$WORK/hardware"
    for name in disk{1..6} new{1,2} spare; do
        truncate -s 1G "$WORK/hardware/$name.img"
        mkfs.ext4 -q "$WORK/hardware/$name.img"
        loops+=("$(losetup -f --show "$WORK/hardware/$name.img")")
        cp -a "${loops[-1]}" "$WORK/hardware/$name"
    done
}

create_root() {
    mkdir "$CASE_DIR"/{root,upper,overlay,docker}
    mount -t overlay -o "lowerdir=$host/root,upperdir=$CASE_DIR/upper,workdir=$CASE_DIR/overlay" host "$CASE_DIR/root"
    cat >"$CASE_DIR/root/etc/systemd/system/life.service" <<UNIT
[Unit]
After=multi-user.target
[Service]
Type=oneshot
Environment=HOME=/root LC_ALL=C.UTF-8 SYSTEMD_PAGER=cat PATIENCE_S=$PATIENCE_S
ExecStart=/bin/bash /case/source/tests/platforms/life_$kind.sh
ExecStopPost=systemctl --no-block start poweroff.target
KillMode=process
StandardOutput=append:/case/output
StandardError=append:/case/output
TimeoutStartSec=infinity
UNIT
    ln -s ../life.service "$CASE_DIR/root/etc/systemd/system/multi-user.target.wants/"
}

boot() {
    echo "$1" >"$WORK/boot"
    : >"$WORK/output"
    # shellcheck disable=SC2016  # for the shell inside
    SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" timeout -k 30 $BOOT_S \
        systemd-nspawn --quiet --register=no --keep-unit --private-network --machine="${group##*/}" --resolv-conf=off \
        --capability=all --system-call-filter='add_key keyctl bpf' --directory="$CASE_DIR/root" \
        --bind="$WORK:/case" --bind-ro="$ROOT:/case/source:norbind" --bind-ro="$host/image.tar:/case/image.tar" \
        --bind="$CASE_DIR/docker:/var/lib/docker" --bind=/dev/fuse \
        --console=read-only --boot systemd.unit=multi-user.target </dev/null >"$CASE_DIR/console" 2>&1 &
    wait $! || : # Its output decides.
    grep -qx "boot $1 has passed" "$WORK/output" ||
        fail "boot $1: $(tail -n 60 "$WORK/output"; tail -n 5 "$CASE_DIR/console")"
    grep ' s: ' "$WORK/output"
}

make_package "$WORK/vstack.deb"
[ "$kind" != systemd ] || make_released_package d29d0aa7 "$WORK/released.deb"
host=$("$here/host_tree.sh" "$WORK/vstack.deb")
cp "$(make_video mkv small)" "$WORK/holiday.mkv"
mkdir "$group"
create_disks
create_root
mapfile -t numbers < <(grep -oP '^boot_\K\d+' "$here/life_$kind.sh")
for number in "${numbers[@]}"; do boot "$number"; done
echo "1 passed, 0 failed"
