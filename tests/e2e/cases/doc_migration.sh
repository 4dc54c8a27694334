#!/usr/bin/env bash
# The commands of docs/MIGRATION.md turn full disks into a library in place, and back, while a mergerfs pool serves the files.
# Each direction is first killed KILLS times. long/migration.sh runs the page's own example of six disks.
. "$(dirname "$0")/../doc_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
command -v mergerfs >/dev/null || skip "mergerfs is not installed"

DISKS=${DISKS:-3} DISK_MIB=${DISK_MIB:-64} VIDEO_MIB=${VIDEO_MIB:-2} FULL_PERCENT=${FULL_PERCENT:-40} KILLS=${KILLS:-2}
export scheme=rs:$DISKS+2
RANDOM=${SEED:-1}

at_exit() {
    ! mountpoint -q /mnt/pool || umount -l /mnt/pool
    unmount_small_disks /mnt/new[12] /mnt/disk[0-9]*
}

step() {
    typed docs/MIGRATION.md "$1" '^scheme='
}

# contents DIR...: what a union of the directories shows, and which names are hard links.
contents() {
    local dir
    for dir; do
        fingerprint "$dir/Shows"
        find "$dir/Shows" -type f -links +1 -printf '%P %n\n'
    done | sort -u
}

# For small_disk: data disks reserve no blocks for root.
mkfs.ext4() {
    command mkfs.ext4 -m 0 "$@"
}

new_disk() {
    small_disk "$CASE_DIR/$1" "${DISK_MIB}M"
    mkdir "/mnt/$1"
    mount --move "$CASE_DIR/$1" "/mnt/$1"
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
}

# Prints the bytes that the disks have read and written.
disk_traffic() {
    local disk
    for disk in /mnt/disk[0-9]* /mnt/new[12]; do
        sync -f "$disk"
        cat "/sys/dev/block/$(mountpoint -d "$disk")/stat"
    done | awk '{ read += $3; written += $7 } END { printf "%.0f %.0f\n", read * 512, written * 512 }'
}

# report_traffic WHAT BEFORE FINAL_BYTES
report_traffic() {
    echo "$2 $(disk_traffic)" | awk -v what="$1" -v size="$3" '{
        printf "%s: final size %.0f, read %.0f, written %.0f (%.2f times)\n", what, size, $3 - $1, $4 - $2, ($4 - $2) / size }'
}

# kill_repeatedly ARGUMENT...: each run is killed at a random moment after it has begun to copy.
kill_repeatedly() {
    local pid hits=0 code
    for _ in $(seq "$KILLS"); do
        : >progress
        vstackfs "$@" --progress >>runs 2>>progress &
        pid=$! code=0
        until [ -s progress ] || process_gone "$pid"; do sleep 0.01; done
        sleep "0.$(printf %03d $((RANDOM % 200)))"
        kill -KILL "$pid" 2>/dev/null || :
        wait "$pid" 2>/dev/null || code=$?
        [ "$code" -eq 0 ] || equal "exit status of $1: $(cat runs progress)" "$code" 137
        hits=$((hits + (code != 0)))
        plays
    done
    echo "$1: killed $hits times"
}

plays() {
    cmp first.ts "/mnt/pool/Shows/1/episode 1.ts"
}

new_disk new1
new_disk new2
for i in $(seq "$DISKS"); do
    new_disk "disk$i"
    fill_source "$i"
done
mkdir /mnt/pool
cp "/mnt/disk1/Shows/1/episode 1.ts" first.ts
contents /mnt/disk[0-9]* >before

step "## Create the library"
step "## Keep the videos playing"
vstackfs import --move /mnt/pool "$MNT" 2>error && fail "a pool that has the library as a branch was imported"
finds 'mergerfs pool' <error

traffic=$(disk_traffic)
kill_repeatedly import --move /mnt/disk[0-9]* "$MNT"
step "## Move the files in"
report_traffic import "$traffic" "$(vs_status .space.stored_bytes)"
plays
contents "$MNT" | diff before -
equal "files on the old disks" "$(find /mnt/disk[0-9]* -mindepth 1 -name .node -prune -o -print)" ""
status_is ".space | .bytes * 0.99 <= (.forms[] | select(.redundancy == \"$scheme\").bytes)" true ||
    fail "the videos are not stored as $scheme: $(vs_status .space.forms)"
await "$PATIENCE_S" status_is .tolerates.disks 2

mv "$MNT/Shows/2" "$MNT/Shows/renamed" # These files reach the trash despite its policy.
mv "$MNT/Shows/renamed" "$MNT/Shows/2"
touch -d "@$(awk -F '\t' '$1 == "./2" { print $5 }' before)" "$MNT/Shows/2"

cp holiday.mkv /mnt/usb/
step "## Import a memory card"
same holiday.mkv "$MNT/Holiday/holiday.mkv"
rm -r "$MNT/Holiday"

traffic=$(disk_traffic) bytes=$(vs_status .logical_bytes)
kill_repeatedly export --move "$MNT" /mnt/disk[0-9]*
step "## Move everything out"
report_traffic export "$traffic" "$bytes"
plays
contents /mnt/disk[0-9]* | diff before -
await "$PATIENCE_S" status_is '[.files, .trash.files] | add' 0
vstackfs trash policy "$MNT" | finds -x 'policy: auto'
