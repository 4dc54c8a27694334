# shellcheck shell=bash
# The array of docs/guide/MIGRATION.md: DISKS data disks of DISK_MIB, with videos of VIDEO_MIB up to FULL_PERCENT, two empty
# disks, and a system disk. A case sources this file instead of doc_lib.sh.
. "$(dirname "${BASH_SOURCE[0]}")/doc_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
. "$ROOT/tests/e2e/power_lib.sh"

DISKS=${DISKS:-3} DISK_MIB=${DISK_MIB:-64} VIDEO_MIB=${VIDEO_MIB:-2} FULL_PERCENT=${FULL_PERCENT:-40}
export scheme=rs:$DISKS+2

at_exit() {
    local pid
    ! mountpoint -q /mnt/pool || umount -l /mnt/pool
    # mergerfs 2.40 sometimes does not exit after its unmount.
    for pid in $(pids_of "$(command -v mergerfs)"); do kill -KILL "$pid" 2>/dev/null; done
    unmount_small_disks "${POWER_DISKS[@]}"
}

step() {
    typed docs/guide/MIGRATION.md "$1" '^scheme='
}

# contents DIR...: what a union of the directories shows, and which names are hard links.
contents() {
    local dir
    for dir; do
        fingerprint "$dir/Shows"
        find "$dir/Shows" -type f -links +1 -printf '%P %n\n'
    done | sort -u
}

fill_source() {
    local dir=/mnt/disk$1/Shows/$1 bytes n
    bytes=$(($(stat -f -c '%a * %S' "/mnt/disk$1") * FULL_PERCENT / 100))
    mkdir -p "$dir"
    for n in $(seq $((bytes / MIB / VIDEO_MIB))); do
        head -c $((VIDEO_MIB * MIB - 4096)) /dev/urandom >"$dir/episode $n.ts"
        ln "$dir/episode $n.ts" "$dir/seeding $n.ts"
    done
    echo "show $1" >"$dir/tvshow.nfo"
    ln -s "episode 2.ts" "$dir/next"
    chown "$NOBODY" "$dir/episode 2.ts"
    sync -f "$dir"
}

make_array() {
    local i
    power_disk "$DATA" 2G
    power_disk /mnt/new1 "${DISK_MIB}M"
    power_disk /mnt/new2 "${DISK_MIB}M"
    for i in $(seq "$DISKS"); do
        power_disk "/mnt/disk$i" "${DISK_MIB}M"
        fill_source "$i"
    done
}

# disk_traffic DIR...: prints the bytes that these disks have read and written since they were mounted.
disk_traffic() {
    local disk
    for disk; do
        sync -f "$disk"
        cat "/sys/dev/block/$(mountpoint -d "$disk")/stat"
    done | awk '{ read += $3; written += $7 } END { printf "%.0f %.0f\n", read * 512, written * 512 }'
}
