#!/bin/sh
# smart: saves the SMART data of each disk for the nodes, which cannot ask a drive themselves. vstack-smart.timer runs it
# as root. The files are described in docs/operations/DISK_FAULTS.md.
#
# A disk is asked at most hourly. A hard disk is asked only just after it has done I/O: `-n standby` wakes some USB
# disks, and every request restarts the standby timer.
set -eu
umask 022

dir=${VSTACK_SMART_DIR:-/run/vstack-smart}
sys=${VSTACK_SYS_BLOCK:-/sys/block}
watch_s=${VSTACK_SMART_WATCH_S:-30}

io_count() {
    awk '{ print $1, $5 }' "$1/stat"
}

is_awake() {
    [ "$(cat "$1/queue/rotational")" = 1 ] || return 0
    before=$(io_count "$1")
    for _ in $(seq "$watch_s"); do
        sleep 1
        [ "$(io_count "$1")" = "$before" ] || return 0
    done
    return 1
}

# ask DISK FILE: without a response, the previous data stays.
ask() {
    [ -z "$(find "$2.asked" -mmin -60 2>/dev/null)" ] && is_awake "$1" || return 0
    touch "$2.asked"
    status=0
    timeout -k 5 60 smartctl --json -n standby -i -H -A -l error "/dev/${1##*/}" >"$2.new" || status=$?
    # Bits 0 and 1 mean that the drive was not asked. The other bits are findings.
    if [ $((status & 3)) -eq 0 ] && [ "$(tail -n 1 "$2.new")" = '}' ]; then mv "$2.new" "$2.json"; else rm -f "$2.new"; fi
}

command -v smartctl >/dev/null || exit 0
mkdir -p "$dir"
for disk in "$sys"/*; do
    case ${disk##*/} in sd* | nvme*) ;; *) continue ;; esac
    [ -e "$disk/dev" ] || continue # a path of an NVMe drive
    ask "$disk" "$dir/${disk##*/}-$(cat "$disk/diskseq" 2>/dev/null || echo 0)" &
done
wait
for file in "$dir"/*-*.json "$dir"/*-*.asked; do
    name=${file##*/}
    [ -e "$sys/${name%-*}" ] || rm -f "$file"
done
