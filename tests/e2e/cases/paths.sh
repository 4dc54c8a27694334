#!/usr/bin/env bash
# shellcheck disable=SC1003 # backslashes at an end are what this is about
# Any path that Linux allows may be the data directory, a disk and the mount point: mounted, listed,
# found by commands that are not told where, unmounted by each way there is.
. "$(dirname "$0")/../lib.sh"

long=$(printf '%0254d' 0) # with the letter before it: a name of 255 bytes
names=(
    'a,b\'
    $'a b\tc\nd'
    $'#=\'"`$x;&|<>(){}*?[]~!%'
    'Filme über Schnee ❄'
    "L$long"
    '-o'
    '\040\'
)

# found NAME: a command that is not told which mount finds the only one there is.
found() {
    local others
    others=$(awk '/ - fuse\.vstackfs /' /proc/self/mountinfo | wc -l)
    if [ "$others" -eq 1 ]; then
        (cd / && timeout "$PATIENCE_S" "$VSTACKFS" status >"$WORK/status") || fail "status does not find '$1'"
    fi
}

# mounted_on PATH: the kernel's list has it, as findmnt reads it.
mounted_on() {
    [ "$(findmnt -rn -o FSTYPE --mountpoint "$1")" = fuse.vstackfs ]
}

for name in "${names[@]}"; do
    data=$CASE_DIR/data/$name mnt=$CASE_DIR/mounts/$name
    mkdir -p -- "$mnt"
    timeout "$PATIENCE_S" "$VSTACKFS" --data "$data" "$mnt" >"$WORK/greeting" 2>"$WORK/err" ||
        fail "cannot mount with '$name': $(cat "$WORK/err")"
    mounted_on "$mnt" || fail "'$name' is not among the mounts"
    # the commands that the greeting names can be typed as they stand
    stop=$(sed -n '/^  stop  *vstackfs /,$ { s/^  stop  *vstackfs //; p }' "$WORK/greeting")
    echo text >"$mnt/inbox/text"
    found "$name"
    timeout "$PATIENCE_S" "$VSTACKFS" status --mount "$mnt" --json | jq -e '.state' >/dev/null ||
        fail "status --mount '$name'"
    eval "timeout $PATIENCE_S '$VSTACKFS' $stop" || fail "the greeting's command does not unmount: $stop"
    ! mounted_on "$mnt" || fail "'$name' is still mounted after vstackfs umount"
    # again, from its own folder, by relative paths; and gone by umount(8)
    (cd -- "$CASE_DIR/mounts" && timeout "$PATIENCE_S" "$VSTACKFS" --data "../data/$name" "./$name") ||
        fail "cannot mount '$name' by a relative path"
    equal "content of '$name'" "$(cat -- "$mnt/text")" text
    if [ "$(id -u)" -eq 0 ]; then
        timeout "$PATIENCE_S" umount -- "$mnt" || fail "umount '$name'"
    else
        timeout "$PATIENCE_S" fusermount3 -u -- "$mnt" || fail "fusermount3 -u '$name'"
    fi
done

# Disks, one of them deep below: its path has no room in the records of the metadata.
deep=$CASE_DIR/$long/$long/$long
disks=()
for disk in "$CASE_DIR/d,1\\" "$CASE_DIR/"$'d 2\nx' "$deep"; do
    mkdir -p -- "$disk"
    disks+=(--disk "$disk")
done
DATA=$CASE_DIR/store
vs_mount "${disks[@]}"
make_bytes "$WORK/f" $((2 * CHUNK))
cp "$WORK/f" "$MNT/f"
vs_remount # without --disk: the places are recorded
same "$WORK/f" "$MNT/f"
equal "states" "$(vs_status '[.nodes[].state] | unique | join(" ")')" up
[ -n "$(find "$deep" -name 'sb-*')" ] || fail "the deep disk holds nothing"
vs_umount
# Moved to another deep place, and found there by its uuid.
mv "$deep" "$CASE_DIR/$long/moved"
mkdir -p "$CASE_DIR/$long/$long/again"
mv "$CASE_DIR/$long/moved" "$CASE_DIR/$long/$long/again/$long"
vs_mount "${disks[@]:0:4}" --disk "$CASE_DIR/$long/$long/again/$long"
vs_remount
equal "states after a move" "$(vs_status '[.nodes[].state] | unique | join(" ")')" up
same "$WORK/f" "$MNT/f"
