#!/usr/bin/env bash
# setup.sh 12|13 [quick_start|migration|raid]: those guides, and the refusal to erase an md array, on that Debian with its own
# kernel and udev, in QEMU with software emulation and without a network. The disks are emulated SATA and USB disks.
# setup_guest.sh has what happens in each boot.
# It needs root, x86-64, QEMU and debootstrap. VSTACK_DEB names a package for that Debian, instead of building one.
release=${1:?usage: $0 12|13 [quick_start|migration|raid]}
guides=${2:-quick_start migration raid}
here=$(dirname "$(realpath "$0")")
CASE_DIR=$(realpath -m "$here/../../build/setup-$release")
. "$here/../e2e/lib.sh"
. "$here/../e2e/unraid_lib.sh"
need_root "it creates a Debian system"

BOOT_S=1500
TWENTY_TB=20000588955648
disks=$CASE_DIR/disks machine=

at_exit() {
    [ -z "$machine" ] || { kill "$machine"; wait "$machine"; }
    ! mountpoint -q "$disks" || umount "$disks"
}

build_package() {
    [ -z "${VSTACK_DEB:-}" ] || { cp "$VSTACK_DEB" "$WORK/vstack.deb"; return; }
    SHARE=$WORK "$here/tree.sh" "debian$release" sh -ec 'tests/tools/deps.sh; packaging/deb.sh /mnt' >"$CASE_DIR/build.log" 2>&1 ||
        fail "$(tail "$CASE_DIR/build.log")"
    mv "$WORK"/vstack_*.deb "$WORK/vstack.deb"
}

# A1 to A7 and B1 are blank. C1 and D1 have file systems. E1 is blank, but has a sector that cannot be read.
create_disks() {
    truncate -s $TWENTY_TB "$disks"/{A1,A2,A3,A4,A5,A7,B1,D1,E1}
    truncate -s 2000398934016 "$disks/C1"
    mkfs.exfat -c 32M -L Holidays "$disks/C1" >/dev/null
    mkfs.xfs -q -l size=64m -L Wedding "$disks/D1"
    printf '[inject-error]\nevent = "read_aio"\nerrno = "5"\nsector = "200000"\n' >"$disks/faults"
}

# An Unraid array: the data disks U1 to U3, which have different numbers of files, and their parity P1 and P2.
create_array() {
    local n
    truncate -s 2G "$disks"/{U1,U2,U3,P1,P2}
    for n in 1 2 3; do
        unraid_format "$disks/U$n"
        # shellcheck disable=SC2016  # for that shell
        unraid_edit "$disks/U$n" bash -ec 'mkdir Movies Shows
            for i in $(seq $((4 + $0))); do
                head -c $((5 * 1024 * 1024 + i)) /dev/urandom >"Movies/$0-$i.ts"
                echo "$0 $i" >"Shows/$0-$i.srt"
                sync -f .
            done
            sha256sum -- */*' $n >>"$WORK/sums"
    done
    unraid_parity p "$disks/P1" "$disks"/U{1,2,3}
    unraid_parity q "$disks/P2" "$disks"/U{1,2,3}
}

install_system() {
    cp --sparse=always "$vm/root.img" "$CASE_DIR/root.img"
    cat >"$CASE_DIR/guest.service" <<UNIT
[Unit]
After=multi-user.target
[Service]
Type=oneshot
Environment=HOME=/root LC_ALL=C.UTF-8 SYSTEMD_PAGER=cat PYTHONDONTWRITEBYTECODE=1 LIMIT_FACTOR=5 PATIENCE_S=600
ExecStart=mount -t 9p -o trans=virtio,version=9p2000.L,msize=512000 case /case
ExecStart=bash -c 'bash /case/setup_guest.sh >>/case/output 2>&1'
ExecStopPost=systemctl --no-block start poweroff.target
UNIT
    debugfs -w -R "write $CASE_DIR/guest.service /etc/systemd/system/guest.service" "$CASE_DIR/root.img" >/dev/null 2>&1
}

# power_on NUMBER DISK...: the disks are connected in this order.
power_on() {
    local name file port=0 hardware=(-device "ahci,id=ahci0" -device "ahci,id=ahci1" -device qemu-xhci)
    for name in "${@:2}"; do
        file=$disks/$name
        [ "$name" != E1 ] || file=blkdebug:$disks/faults:$file
        [[ $name != U* ]] || file+=,throttling.bps-read=2000000 # so that the move lasts
        hardware+=(-drive "if=none,format=raw,rerror=report,id=$name,file=$file")
        if [[ $name == [BC]* ]]; then
            hardware+=(-device "usb-bot,id=usb$name,serial=EXAMPLE-$name"
                -device "scsi-hd,drive=$name,bus=usb$name.0,product=Example USB,serial=EXAMPLE-$name")
        else
            hardware+=(-device "ide-hd,drive=$name,bus=ahci$((port / 6)).$((port % 6)),model=Example HD20,serial=EXAMPLE-$name,rotation_rate=7200")
            port=$((port + 1))
        fi
    done
    echo "$1" >"$WORK/boot"
    : >"$WORK/output"
    # Emulated AVX is slower than SSE. With two emulated processors, Linux 6.12 can panic while it boots.
    # QEMU 7.2 can store a wrong result of `setg` if the store causes a page fault. A salvage may then call its last node removed.
    # The clock goes on from where the first boot has set it.
    timeout $BOOT_S qemu-system-x86_64 -accel tcg -cpu max,-avx,-avx2 -smp 1 -m 3072 -nodefaults -nic none -display none \
        -pidfile "$CASE_DIR/qemu.pid" -serial "file:$CASE_DIR/console" -no-reboot -rtc "base=$(date -d "tomorrow $((2 * $1 - 1)):00" +%FT%T)" \
        -drive "if=none,format=raw,cache=unsafe,id=system,file=$CASE_DIR/root.img" -device virtio-blk-pci,drive=system,serial=EXAMPLE-S1 \
        "${hardware[@]}" -virtfs "local,path=$WORK,mount_tag=case,security_model=none" -kernel "$vm/vmlinuz" -initrd "$vm/initrd.img" \
        -append 'root=/dev/vda console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests systemd.wants=guest.service
            systemd.mask=nmbd.service systemd.mask=smartmontools.service systemd.mask=fstrim.timer' </dev/null &
    machine=$!
}

has_passed() {
    grep -qx "boot $1 has passed" "$WORK/output"
}

await_power_off() {
    wait "$machine" || : # Its output decides.
    machine=
    has_passed "$1" || fail "boot $1: $(tail -n 90 "$WORK/output"; tail -n 70 "$CASE_DIR/console")"
    grep ' s: ' "$WORK/output"
}

boot() {
    power_on "$@"
    await_power_off "$1"
}

# What the guest has not written to its disks by the end of its script is lost.
boot_and_cut_power() {
    power_on "$@"
    while kill -0 "$machine" 2>/dev/null && ! has_passed "$1"; do sleep 0.05; done
    ! has_passed "$1" || kill -KILL "$(<"$CASE_DIR/qemu.pid")"
    await_power_off "$1"
}

follow_quick_start() {
    local refused_disks
    cp "$(make_video mkv small)" "$WORK/wedding.mkv"
    create_disks
    refused_disks=$(stat -c %y "$disks"/{C1,D1,E1})
    install_system
    boot 1 A1 A2 A3 A4 A5 B1 C1
    boot 2 A5 A3 A1 A4 A2 C1 B1
    boot 3 A1 A2 A4 A5 A7 D1 E1 B1 C1
    boot 4 A7 A1 A2 A4 A5 B1
    install_system
    boot 5 A4 A5 A7 A1 A2 D1 B1 C1
    equal "times of the last writes to the refused disks" "$(stat -c %y "$disks"/{C1,D1,E1})" "$refused_disks"
}

follow_migration() {
    create_array
    install_system
    boot_and_cut_power 6 U1 U2 U3 P1 P2
    boot 7 P2 U3 P1 U1 U2
}

follow_raid() {
    truncate -s 1G "$disks"/{M1,M2}
    install_system
    boot 8 M1 M2
}

build_package
declare -A suites=([12]=bookworm [13]=trixie)
vm=$("$here/vm_image.sh" "${suites[$release]}" "$WORK/vstack.deb")
cp "$here"/{life_lib,setup_guest}.sh "$ROOT"/tests/e2e/{terminal,timing,alert_receiver}.py "$ROOT"/docs/guide/{QUICKSTART,MIGRATION}.md "$WORK"
mount --mkdir -t tmpfs disks "$disks"
for guide in $guides; do "follow_$guide"; done
echo "$(wc -w <<<"$guides") passed, 0 failed"
