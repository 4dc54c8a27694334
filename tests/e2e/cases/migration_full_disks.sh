#!/usr/bin/env bash
# Full disks narrow the scheme of new files. The forecast of a move in place must not assume that they stay full,
# or it refuses to continue a move that was interrupted at such a moment.
export DISK_MIB=192 FULL_PERCENT=60
. "$(dirname "$0")/../migration_lib.sh"

# fill_up NUMBER: adds a video that leaves the node on that disk less than PLACEMENT_ROOM_BYTES.
fill_up() {
    head -c $((32 * MIB)) /dev/urandom >"/mnt/disk$1/Shows/$1/zz.ts"
    sync -f "/mnt/disk$1"
}

make_array
step "## Create the library"
fill_up 1
fill_up 2
contents /mnt/disk[0-9]* >before
await "$PATIENCE_S" status_is .new_files_stored_as replicate:3

vstackfs import --move /mnt/disk[0-9]* "$MNT"
contents "$MNT" | diff before -
