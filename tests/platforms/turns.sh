#!/usr/bin/env bash
# turns.sh [plain|encrypted]...: two USB disks take turns as the backup of Debian 12, with its own kernel, udev and systemd, in
# QEMU with software emulation and without a network. turns_guest.sh has what happens; it asks this script to connect and
# pull the disks. It needs root, x86-64, QEMU and debootstrap. VSTACK_DEB names a package, instead of building one.
here=$(dirname "$(realpath "$0")")
CASE_DIR=$(realpath -m "$here/../../build/turns")
. "$here/../e2e/lib.sh"
need_root "it creates a Debian system"

BOOT_S=2400
[ $# -gt 0 ] || set -- plain encrypted
disks=$CASE_DIR/disks monitor=$CASE_DIR/monitor machine=

at_exit() {
    [ -z "$machine" ] || { kill "$machine"; wait "$machine"; }
    ! mountpoint -q "$disks" || umount "$disks"
}

build_package() {
    [ -z "${VSTACK_DEB:-}" ] || { cp "$VSTACK_DEB" "$WORK/vstack.deb"; return; }
    SHARE=$WORK "$here/tree.sh" debian12 sh -ec 'tests/tools/deps.sh; packaging/deb.sh /mnt' >"$CASE_DIR/build.log" 2>&1 ||
        fail "$(tail "$CASE_DIR/build.log")"
    mv "$WORK"/vstack_*.deb "$WORK/vstack.deb"
}

new_machine() {
    rm -f "$disks"/*
    truncate -s 64G "$disks"/{A1,A2,A3,RED,BLUE}
    cp --sparse=always "$vm/root.img" "$CASE_DIR/root.img"
    cat >"$CASE_DIR/guest.service" <<UNIT
[Unit]
After=multi-user.target
[Service]
Type=oneshot
Environment=HOME=/root LC_ALL=C.UTF-8 SYSTEMD_PAGER=cat PYTHONDONTWRITEBYTECODE=1 PATIENCE_S=600
ExecStart=mount -t 9p -o trans=virtio,version=9p2000.L,msize=512000 case /case
ExecStart=bash -c 'bash /case/turns_guest.sh >>/case/output 2>&1'
ExecStopPost=systemctl --no-block start poweroff.target
UNIT
    debugfs -w -R "write $CASE_DIR/guest.service /etc/systemd/system/guest.service" "$CASE_DIR/root.img" >/dev/null 2>&1
}

# Do what the guest has written to the file `hand`: "connect DISK" or "pull DISK".
serve_guest() {
    local action name
    [ -e "$WORK/hand" ] || return 0
    read -r action name <"$WORK/hand"
    rm "$WORK/hand"
    case $action in
    connect)
        echo "drive_add 0 if=none,format=raw,id=$name,file=$disks/$name"
        echo "device_add usb-storage,id=usb$name,drive=$name,serial=EXAMPLE-$name"
        ;;
    pull) echo "device_del usb$name" ;;
    esac >"$monitor.in"
}

# boot KIND. setup.sh has the reasons for the processor.
boot() {
    local number hardware=(-device "ahci,id=ahci" -device qemu-xhci)
    for number in 1 2 3; do
        hardware+=(-drive "if=none,format=raw,id=A$number,file=$disks/A$number"
            -device "ide-hd,drive=A$number,bus=ahci.$number,model=Example HD20,serial=EXAMPLE-A$number")
    done
    echo "$1" >"$WORK/boot"
    : >"$WORK/output"
    : >"$monitor.out"
    timeout $BOOT_S qemu-system-x86_64 -accel tcg -cpu max,-avx,-avx2 -smp 1 -m 3072 -nodefaults -nic none -display none \
        -serial "file:$CASE_DIR/console" -monitor "pipe:$monitor" -no-reboot -rtc "base=$(date -d 'tomorrow 09:00' +%FT%T)" \
        -drive "if=none,format=raw,cache=unsafe,id=system,file=$CASE_DIR/root.img" -device virtio-blk-pci,drive=system \
        "${hardware[@]}" -virtfs "local,path=$WORK,mount_tag=case,security_model=none" -kernel "$vm/vmlinuz" -initrd "$vm/initrd.img" \
        -append 'root=/dev/vda console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests systemd.wants=guest.service
            systemd.mask=smbd.service systemd.mask=nmbd.service systemd.mask=smartmontools.service systemd.mask=fstrim.timer' </dev/null &
    machine=$!
    while kill -0 $machine 2>/dev/null; do
        serve_guest
        sleep 0.3
    done
    wait $machine || : # Its output decides.
    machine=
    grep -qx "boot $1 has passed" "$WORK/output" || fail "$1: $(tail -n 90 "$WORK/output"; tail -n 40 "$CASE_DIR/console")"
    grep ' s: ' "$WORK/output"
}

build_package
vm=$("$here/vm_image.sh" bookworm "$WORK/vstack.deb")
cp "$here"/{life_lib,turns_guest}.sh "$ROOT/tests/e2e/alert_receiver.py" "$WORK"
mkfifo "$monitor.in"
mount --mkdir -t tmpfs disks "$disks"
for kind; do
    new_machine
    boot "$kind"
done
echo "$# passed, 0 failed"
