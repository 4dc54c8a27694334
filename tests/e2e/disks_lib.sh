# shellcheck shell=bash
# Bare disks: sparse files in memory, on loop devices. Source it after lib.sh, in a case that has its own mount namespace,
# and call detach_disks in at_exit. The commands of the case see these disks and no others.
#
#   new_disk NAME [BYTES [SECTOR_BYTES]]   $DISKS/NAME is a link to its device, and $DISKS/NAME.img its content
#   changes_of NAME                        the sectors that were written to it and discarded, by the kernel's count
#   give_serial NAME SERIAL                lsblk reports it, if $WORK/bin is in PATH
need_root "it creates loop devices"
DISKS=$CASE_DIR/disks
# shellcheck disable=SC2034  # for the cases
TWENTY_TB=20000588955648
mkdir "$DISKS"
mount -t tmpfs disks "$DISKS"

# An image that exists is kept.
new_disk() {
    local device
    [ -e "$DISKS/$1.img" ] || truncate -s "${2:-2G}" "$DISKS/$1.img"
    device=$(losetup --find --show --partscan --sector-size "${3:-512}" "$DISKS/$1.img")
    ln -s "$device" "$DISKS/$1"
    VSTACK_TEST_DISKS+=" $device"
}

# remove_disk NAME
remove_disk() {
    local device
    device=$(readlink "$DISKS/$1")
    VSTACK_TEST_DISKS=$(xargs -n 1 <<<"$VSTACK_TEST_DISKS" | sed "\|^$device\$|d" | xargs)
    rm "$DISKS/$1"{,.img}
    losetup -d "$device"
}

changes_of() {
    awk '{ print $7, $14 }' "/sys/block/$(basename "$(readlink "$DISKS/$1")")/stat"
}

give_serial() {
    mkdir -p "$WORK/bin"
    echo "{\"$(basename "$(readlink "$DISKS/$1")")\": \"$2\"}" >>"$WORK/bin/serials"
    install /dev/stdin "$WORK/bin/lsblk" <<'SCRIPT'
#!/bin/sh
/usr/bin/lsblk "$@" | jq --slurpfile given "${0%/*}/serials" '.blockdevices[] |= (.serial = ($given | add)[.kname])'
SCRIPT
}

# A device that is still mounted is detached when the mount namespace ends.
detach_disks() {
    xargs -r losetup -d <<<"$VSTACK_TEST_DISKS"
    umount -l "$DISKS"
}

# For a case without a container: /etc is a copy on write with an empty fstab, and /mnt is empty.
private_system() {
    [[ $ROOT/ != /mnt/* ]] || skip "the checkout is below /mnt, which this case hides"
    mkdir "$DISKS"/{etc,etc.work,bin}
    cp /etc/hosts "$DISKS/etc"
    mount -t overlay -o "lowerdir=/etc,upperdir=$DISKS/etc,workdir=$DISKS/etc.work" etc /etc
    mount -t tmpfs -o mode=755 mnt /mnt
    printf '# without a newline' >/etc/fstab
    ln -s /bin/false "$DISKS/bin/systemctl"
    PATH=$DISKS/bin:$PATH
}
