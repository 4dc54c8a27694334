#!/usr/bin/env bash
# The commands of docs/MIGRATION.md move full disks into a library that starts on two empty ones, and out again.
# long/migration.sh runs the page's own example of six disks.
. "$(dirname "$0")/../doc_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
unset VSTACK_TRASH_DAYS

DISKS=${DISKS:-2} DISK_MIB=${DISK_MIB:-64} VIDEO_MIB=${VIDEO_MIB:-1}
export disk scheme directory

at_exit() {
    unmount_small_disks /mnt/new[12] /mnt/disk[0-9]*
}

# The page waits a minute between two checks. A loop that does not end is stopped after PATIENCE_S.
sleep() {
    command sleep 0.2
    [ "$SECONDS" -lt "$PATIENCE_S" ] || kill "$PPID" $$
}
export -f sleep
export PATIENCE_S

# step HEADING: the variables are set here, and the machine's caches are left alone.
step() {
    typed docs/MIGRATION.md "$1" '^(disk|scheme|directory)=|drop_caches'
}

# keeps_files DIR LINE: this line of the page must fail, and delete nothing in DIR.
keeps_files() {
    local before
    before=$(find "$1" | sort)
    refute bash -c "$2" >"$WORK/output"
    equal "files in $1" "$(find "$1" | sort)" "$before"
}

# contents DIR...: what a union of the directories shows.
contents() {
    local dir
    for dir; do fingerprint "$dir/Shows"; done | awk -F '\t' '$2 != "d"' | sort -u
}

# The page does not wait for the space of deleted data to return, because a real disk has much more to spare.
has_free_mib() {
    status_is ".space | .removed_chunks == 0 and ([.stores[].free_bytes] | min) >= $1 * $MIB" true
}
is_released() {
    [ $(($(stat -f -c '%f * 100 / %b' "$1"))) -ge 95 ]
}

new_disk() {
    small_disk "$CASE_DIR/$1" "${DISK_MIB}M"
    mkdir "/mnt/$1"
    mount --move "$CASE_DIR/$1" "/mnt/$1"
}

# fill_source NUMBER: to 75 %, because a small disk has more overhead, and with a directory that all disks share.
fill_source() {
    local dir=/mnt/disk$1/Shows/$1 bytes n
    bytes=$(($(stat -f -c '%a * %S' "/mnt/disk$1") * 75 / 100))
    mkdir -p "$dir"
    for n in $(seq $((bytes / MIB / VIDEO_MIB))); do make_bytes "$dir/episode $n.ts" $((VIDEO_MIB * MIB - 4096)); done
    echo "show $1" >"$dir/tvshow.nfo"
    ln "$dir/episode 1.ts" "$dir/seeding.ts"
    ln -s "episode 2.ts" "$dir/next"
    chown "$NOBODY" "$dir/episode 2.ts"
    touch -h -d 2020-01-01 "$dir"/*.ts "$dir/next" # rsync ignores a difference of less than a second
}

new_disk new1
new_disk new2
for i in $(seq "$DISKS"); do
    new_disk "disk$i"
    fill_source "$i"
done
contents /mnt/disk[0-9]* >"$CASE_DIR/before"

# ---- in ------------------------------------------------------------------------------------------

step "## Create the library"
for i in $(seq "$DISKS"); do
    disk=/mnt/disk$i scheme=rs:$((i + 1))+1
    [ "$i" -lt "$DISKS" ] || scheme=rs:$DISKS+2
    echo "round $i, after $SECONDS s"
    if [ "$i" -eq 2 ]; then # Another file has the path, size and time of one that was copied from the first disk.
        mkdir "$disk/Shows/1"
        echo "show X" >"$disk/Shows/1/tvshow.nfo"
        touch -r "$MNT/Shows/1/tvshow.nfo" "$disk/Shows/1/tvshow.nfo"
    fi
    await "$PATIENCE_S" status_is ".space.room_bytes > $(du -sb "$disk" | cut -f 1) * 1.1" true
    step "### 1. Copy a disk"
    if [ "$i" -eq 2 ]; then
        erase=$(grep 'rsync.*-delete' "$ROOT/docs/MIGRATION.md")
        keeps_files "$disk" "$erase"
        finds -x '/mnt/videos/Shows/1/tvshow.nfo: no: the content differs from the original' <"$WORK/output"
        keeps_files "$disk" "exec >/dev/full; $erase" # as on a full system disk
        rm -r "$disk/Shows/1"
    fi
    step "### 2. Verify the copy, and erase the disk"
    step "### 3. Add the disk, and convert"
    await "$PATIENCE_S" status_is '.tolerates.disks >= 1' true
done
step "## Finish"
await "$PATIENCE_S" status_is .tolerates.disks 2
contents "$MNT" | diff "$CASE_DIR/before" -

# ---- out -----------------------------------------------------------------------------------------

step "## Move everything out"
for i in $(seq "$DISKS" -1 1); do
    disk=/mnt/disk$i scheme=rs:$i+1 directory=Shows/$i
    echo "round $((DISKS + 1 - i)), after $SECONDS s"
    if [ "$i" -gt 1 ]; then
        await "$PATIENCE_S" has_free_mib $((i < DISKS ? 6 : 3))
        step "### Free a disk"
    else
        # Whole copies need 32 MiB of free space on each node, which is most of a disk of this size.
        mkdir -p aside/Shows/1
        mv "$MNT/Shows/1/episode "{[3-9],??*}.ts aside/Shows/1/
        await "$PATIENCE_S" has_free_mib 38
        step "### Free the last disk"
    fi
    await "$PATIENCE_S" status_is '.tolerates.disks >= 1' true
    await "$PATIENCE_S" is_released "$disk"
    keeps_files "$MNT/$directory" "exec >/dev/full; $(grep 'rm -r "/mnt/videos' "$ROOT/docs/MIGRATION.md")" # not copied yet
    step "### Fill it"
done
equal "files left in the library" "$(find "$MNT" -path "$MNT/inbox" -prune -o ! -type d -print)" ""
await "$PATIENCE_S" status_is .files 0
contents /mnt/disk[0-9]* aside | diff "$CASE_DIR/before" -
