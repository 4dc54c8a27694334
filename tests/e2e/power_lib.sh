# shellcheck shell=bash
# Disks that can lose power, as in the model test (tests/system/disk.py). Source it after lib.sh.
#
#   power_disk DIR SIZE   mounts a new ext4 file system there; the case unmounts all of POWER_DISKS
#   cut_power [DIR...]    kills the mount and all commands, and mounts the disks again without what was not synced.
#                         The named disks are lucky: all their writes have arrived.
need_root "it mounts disk images"
POWER_DISKS=()

disk_image() {
    echo "$CASE_DIR/${1##*/}.img"
}

power_disk() {
    truncate -s "$2" "$(disk_image "$1")"
    mkfs.ext4 -q -m 0 -E lazy_itable_init=0 "$(disk_image "$1")"
    mkdir -p "$1"
    mount -o loop "$(disk_image "$1")" "$1" 2>>"$CASE_DIR/said" || skip "cannot mount ext4 on a loop device"
    POWER_DISKS+=("$1")
    rmdir "$1/lost+found"
}

cut_power() {
    local pids pid disk image
    pids=$(our_pids)
    for pid in $pids; do kill -STOP "$pid" 2>/dev/null || process_gone "$pid"; done
    for disk; do sync -f "$disk"; done
    # EXT4_IOC_SHUTDOWN, without a flush of the data or the journal
    python3 -c 'import fcntl, os, struct, sys
for disk in sys.argv[1:]: fcntl.ioctl(os.open(disk, os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "${POWER_DISKS[@]}"
    pids="$pids $(our_pids)"
    for pid in $pids; do kill -KILL "$pid" 2>/dev/null || process_gone "$pid"; done
    for pid in $pids; do await "$PATIENCE_S" process_gone "$pid"; done
    umount --lazy --no-canonicalize "$MNT"
    for disk in "${POWER_DISKS[@]}"; do
        image=$(disk_image "$disk")
        umount --lazy "$disk"
        # With a new inode, it cannot share the loop device of the dead file system.
        cp --sparse=always "$image" "$image.new"
        mv "$image.new" "$image"
        mount -o loop "$image" "$disk"
    done
}
