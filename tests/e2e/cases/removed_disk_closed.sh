#!/usr/bin/env bash
# When `node remove` or `node replace` returns, the mount has closed the old disk, which can be unmounted or emptied at once.
. "$(dirname "$0")/../lib.sh"

# files_open_on NUMBER: what the mount has open on that disk. Other descriptors may close during the search.
files_open_on() {
    find "/proc/$worker/fd" -ignore_readdir_race -lname "$WORK/disks/$1*" -printf '%l\n' 2>/dev/null | wc -l || [ -d "/proc/$worker" ]
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir -p "$WORK"/disks/{1..8}
vs_mount --disk="$WORK"/disks/{1..7}
worker=$(vs_worker_pid)
cp "$WORK/video" "$MNT/a.ts"

vs node drain n1 --wait --mount "$MNT"
at_least "open files on a drained disk" "$(files_open_on 1)" 1
vs node remove n1 --mount "$MNT"
equal "open files on a removed disk" "$(files_open_on 1)" 0

vs node drain n2 --wait --mount "$MNT"
vs node replace n2 "$WORK/disks/8" --mount "$MNT"
equal "open files on a replaced disk" "$(files_open_on 2)" 0

rm -r "$WORK"/disks/[12]
same "$WORK/video" "$MNT/a.ts"
vs_umount
