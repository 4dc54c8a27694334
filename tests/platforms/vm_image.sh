#!/usr/bin/env bash
# vm_image.sh SUITE PACKAGE: prints a directory with root.img, vmlinuz and initrd.img: a Debian system for QEMU with its own
# kernel, udev, Samba, the user anna, and what apt would install with V-Stack's PACKAGE. It is created on first use.
set -euo pipefail
. "$(dirname "$0")/tree_lib.sh"

packages="linux-image-amd64, systemd-sysv, udev, dbus, sudo, samba, samba-vfs-modules, smbclient, curl, jq, e2fsprogs, zstd, mdadm"
packages+=", $(dpkg-deb -f "$2" Depends), $(dpkg-deb -f "$2" Recommends)"
vm=$cache/vm-$1-$(sha256sum <<<"$packages" | cut -c 1-8)
root=$vm/root

mkdir -p "$vm"
exec 9>"$vm/lock"
flock 9
if [ ! -e "$vm/created" ]; then
    create_tree "$1" "$root" >&2
    cp /etc/resolv.conf /etc/hosts "$root/etc/"
    # A small initial RAM disk, because the emulator is slow.
    mkdir -p "$root"/etc/initramfs-tools/conf.d "$root"/usr/share/initramfs-tools/modules.d "$root/case"
    printf '%s\n' MODULES=list RESUME=none >"$root/etc/initramfs-tools/conf.d/small"
    printf '%s\n' virtio_pci virtio_blk crc32c_generic ext4 >"$root/usr/share/initramfs-tools/modules.d/root"
    in_root apt-get update
    in_root apt-get satisfy -y --no-install-recommends "$packages"
    in_root apt-get clean
    in_root useradd --create-home anna
    echo 'anna ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/anna"
    echo nas >"$root/etc/hostname"
    echo '127.0.0.1 localhost nas' >"$root/etc/hosts"
    echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
    rm -r "$root/usr/sbin/policy-rc.d" "$root/etc/dpkg/dpkg.cfg.d/tests" "$root/etc/resolv.conf" "$root"/var/lib/apt/lists/*
    cp "$root"/boot/vmlinuz-* "$vm/vmlinuz"
    cp "$root"/boot/initrd.img-* "$vm/initrd.img"
    rm -f "$vm/root.img"
    mkfs.ext4 -q -d "$root" "$vm/root.img" 16G >&2
    rm -rf --one-file-system "$root"
    touch "$vm/created"
fi
echo "$vm"
