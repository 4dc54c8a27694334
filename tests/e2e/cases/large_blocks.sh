#!/usr/bin/env bash
# doctor warns of a file system whose blocks are so large that deleting frees little.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts disk images"

at_exit() { ! is_mounted || vs_umount; umount -q "$WORK"/{small,large}; }
for disk in small large; do
    truncate -s 512M "$WORK/$disk.img"
    mkdir "$WORK/$disk"
done
mkfs.ext4 -q "$WORK/small.img"
mkfs.ext4 -q -O bigalloc -C 1M "$WORK/large.img" 2>/dev/null
for disk in small large; do mount -o loop "$WORK/$disk.img" "$WORK/$disk"; done
vs_mount --disk="$WORK"/{small,large}
reported vs doctor "$MNT" >"$WORK/said"
equal "the warnings" "$(grep -o 'node n. has blocks of [0-9]* KiB' "$WORK/said")" 'node n2 has blocks of 1024 KiB'
