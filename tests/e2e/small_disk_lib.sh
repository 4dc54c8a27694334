# shellcheck shell=bash
# A small disk, which another program fills. Source it after lib.sh.
#
#   small_disk DIR SIZE [TYPE]   mounts a new file system there; the case unmounts it
#   fill_disk DIR                takes every free block, also those that were freed a moment ago
#   free_disk DIR                gives them back
#   unmount_small_disks DIR...   for at_exit: the library, then these disks
#   no_space COMMAND...          it must fail with ENOSPC

small_disk() {
    local image
    need_root "it mounts a small disk image"
    image=$CASE_DIR/$(basename "$1").img
    truncate -s "$2" "$image"
    "mkfs.${3:-ext4}" -q "$image" >/dev/null
    mkdir -p "$1"
    mount -o loop "$image" "$1" 2>>"$CASE_DIR/said" || skip "cannot mount ${3:-ext4} on a loop device"
    rm "$image"
    rm -rf "$1/lost+found"
}

fill_disk() {
    local size
    for size in 64M 4M 256K 4K; do
        while fallocate -l $size -o "$(stat -c %s "$1/filler" 2>/dev/null || echo 0)" "$1/filler" 2>/dev/null; do :; done
    done
    cat /dev/zero 2>/dev/null >>"$1/filler" || :
}

free_disk() {
    truncate -s 0 "$1/filler"
}

no_space() {
    ! "$@" 2>"$WORK/error" || fail "a full disk accepted: $*"
    grep -q 'No space left' "$WORK/error" || fail "$*: $(cat "$WORK/error")"
}

unmount_small_disks() {
    local disk
    ! is_mounted || "$VSTACKFS" umount "$MNT"
    for disk; do ! mountpoint -q "$disk" || umount -l "$disk"; done
}
