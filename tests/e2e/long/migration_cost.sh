#!/usr/bin/env bash
# Measures what the array of docs/guide/MIGRATION.md reads and writes during a move. METHOD is "import", or "rounds" for one disk
# at a time with rsync: copy, compare, erase, add, convert. Each step begins with the disks' files out of the page cache.
# limit: 1800
DISKS=${DISKS:-6} DISK_MIB=${DISK_MIB:-192} VIDEO_MIB=${VIDEO_MIB:-4} FULL_PERCENT=${FULL_PERCENT:-75}
. "$(dirname "$0")/../migration_lib.sh"

# measured WHAT COMMAND...: appends what it cost to `steps`. The last column is the traffic of the busiest disk.
measured() {
    local disk disks=(/mnt/disk[0-9]* /mnt/new[12] "$DATA")
    disk_traffic "${disks[@]}" >/dev/null
    python3 -c 'import contextlib, os, sys
for path in (f"{top}/{name}" for disk in sys.argv[1:] for top, _, names in os.walk(disk) for name in names):
    with contextlib.suppress(FileNotFoundError), open(path) as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)' /mnt/disk[0-9]* /mnt/new[12]
    for disk in "${disks[@]}"; do disk_traffic "$disk"; done >traffic
    "${@:2}"
    for disk in "${disks[@]}"; do disk_traffic "$disk"; done | paste traffic - | awk -v what="$1" -v last=${#disks[@]} '
        NR == last { print what, read, written, $4 - $2, most; exit }
        { read += $3 - $1; written += $4 - $2; if ($3 - $1 + $4 - $2 > most) most = $3 - $1 + $4 - $2 }' CONVFMT=%.0f OFMT=%.0f |
        tee -a steps
}

compare_and_erase() {
    vs_remount
    vstackfs fsck >/dev/null
    equal "differences" "$(rsync -rlcn --out-format=%n "$1/" "$MNT/")" ""
    find "$1" -mindepth 1 -delete
}

is_converted() {
    status_is ".space | .bytes * 0.99 <= ([.forms[] | select(.redundancy == \"$1\").bytes] | add) and .removed_chunks == 0" true
}

add_and_convert() {
    vstackfs node add "$1" >/dev/null
    vstackfs redundancy config cold="$2" >/dev/null
    await 600 is_converted "$2"
}

make_array
contents /mnt/disk[0-9]* >before
echo "step, bytes read, bytes written, bytes written to the system disk, bytes of the busiest disk"
if [ "${METHOD:-import}" = import ]; then
    step "## Create the library"
    measured import vstackfs import --move /mnt/disk[0-9]* "$MNT"
else
    mkdir "$MNT"
    vs_mount --disk /mnt/new1 --disk /mnt/new2
    vstackfs redundancy config single_parity=yes day_bytes=1000T >/dev/null
    vstackfs trash config days=0 >/dev/null
    for i in $(seq "$DISKS"); do
        await "$PATIENCE_S" status_is ".space.room_bytes > $(du -sb "/mnt/disk$i" | cut -f 1)" true
        measured "copy$i" rsync -aHX --ignore-existing "/mnt/disk$i/" "$MNT/"
        measured "compare$i" compare_and_erase "/mnt/disk$i"
        measured "convert$i" add_and_convert "/mnt/disk$i" "$([ "$i" -lt "$DISKS" ] && echo "rs:$((i + 1))+1" || echo "$scheme")"
    done
fi
bytes=$(vs_status .logical_bytes)
contents "$MNT" | diff before -
awk -v size="$bytes" -v disks="$DISKS" '/^[a-z0-9]+( [0-9]+)+$/ { read += $2; written += $3; staged += $4; busiest += $5 } END {
    printf "files %.0f; read %.0f (%.2f times); written %.0f (%.2f times); system disk %.0f; busiest disks %.2f times the files of one\n",
        size, read, read / size, written, written / size, staged, busiest * disks / size }' steps
