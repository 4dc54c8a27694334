#!/usr/bin/env bash
# A power cut or a full disk during import --move and export --move loses nothing, and the same command continues.
# In a cut, the deleting side keeps all its writes and the other side only what was synced, which is the worst case.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
. "$ROOT/tests/e2e/power_lib.sh"
cd "$WORK" || exit

CUTS=${CUTS:-2}
RANDOM=${SEED:-1}
SYSTEM=$WORK/system PLAIN=$WORK/plain
DATA=$SYSTEM/data

at_exit() {
    unmount_small_disks "${POWER_DISKS[@]}"
}

describe() {
    fingerprint "$1"
    find "$1" -type f -links +1 -printf '%P %n\n' | sort
    (cd "$1" && find . -mindepth 1 -print0 | sort -z | xargs -0 getfattr -h -d)
}

# Prints the files and symbolic links of both sides, with their attributes and hashes.
either_side() {
    { fingerprint "$PLAIN/files" && fingerprint "$MNT/files"; } | grep -av $'\td\t\\|\\.vstackfs-' | sort -u
}

remember() {
    sync -f "$PLAIN"
    describe "$PLAIN/files" >before
    either_side >files
}

names_in() {
    { find "$1" ! -type d 2>/dev/null || :; } | wc -l # They vanish meanwhile.
}

# with_power_cuts COMMAND SOURCE DESTINATION SOURCE_DISK
with_power_cuts() {
    local pid limit hits=0
    for _ in $(seq "$CUTS"); do
        limit=$(($(names_in "$2") - RANDOM % 4 - 1))
        "$VSTACKFS" "$1" --move "$2" "$3" >>runs 2>&1 &
        pid=$!
        until [ "$(names_in "$2")" -le "$limit" ] || process_gone "$pid"; do moment 1; done
        cut_power "$4"
        wait "$pid" 2>/dev/null || hits=$((hits + 1))
        vs_mount
        either_side | diff -a files -
    done
    echo "$1: $hits of $CUTS cuts interrupted it"
    "$VSTACKFS" "$1" --move "$2" "$3"
    describe "$3" | diff -a before -
    equal "left by $1" "$(ls -A "$2")" ""
}

# with_full_disk COMMAND SOURCE DESTINATION DESTINATION_DISK: the disk runs full after some files.
with_full_disk() {
    local code=0
    fill_disk "$4"
    truncate -s -8M "$4/filler"
    "$VSTACKFS" "$1" --move --force "$2" "$3" >output 2>&1 || code=$?
    cat output
    equal "exit status of $1" "$code" 1
    finds -i space <output
    finds '^[1-9][0-9]* of .* copied' <output
    either_side | diff -a files -
    free_disk "$4"
    await "$PATIENCE_S" "$VSTACKFS" "$1" --move --dry-run "$2" "$3"
    "$VSTACKFS" "$1" --move "$2" "$3"
    describe "$3" | diff -a before -
    equal "left by $1" "$(ls -A "$2")" ""
}

power_disk "$SYSTEM" 1G
power_disk "$PLAIN" 400M
vs_mount
redundant_storage
mkdir "$MNT/files"
for n in $(seq $((4 + CUTS * 2))); do
    dir=$PLAIN/files/$((n % 3))/$n
    mkdir -p "$dir"
    make_bytes "$dir/video" $((2 * MIB + n))
    ln "$dir/video" "$dir/../link $n"
    echo "$n" >"$dir/small"
    ln -s video "$dir/next"
    setfattr -n user.tag -v "$n" "$dir" "$dir/video"
    chown "$NOBODY" "$dir" "$dir/small"
done

# It is copied last, and exceeds the space that the nodes have allocated in advance.
mkdir -p "$PLAIN/files/z/z/z"
make_bytes "$PLAIN/files/z/z/z/large" $((100 * MIB))
remember
await "$PATIENCE_S" status_is 'all(.nodes[]; .fragments > 0) | tostring' true # They allocate it with their first fragment.
with_full_disk import "$PLAIN/files" "$MNT/files" "$SYSTEM"
with_full_disk export "$MNT/files" "$PLAIN/files" "$PLAIN"

rm -r "$PLAIN/files/z"
remember
with_power_cuts import "$PLAIN/files" "$MNT/files" "$PLAIN"
with_power_cuts export "$MNT/files" "$PLAIN/files" "$SYSTEM"
"$VSTACKFS" trash policy "$MNT/files" | finds -x 'policy: auto'

# A file goes to the disk that has its path, whatever its size, so this disk runs full in the middle of a write.
make_bytes video $((3 * MIB))
cp video "$MNT/files/"
touch "$PLAIN/files/video"
fill_disk "$PLAIN"
truncate -s -1M "$PLAIN/filler"
refute "$VSTACKFS" export --move --force "$MNT/files" "$PLAIN/files" >output
finds 'video: left: cannot write the copy: No space' <output
equal "temporary files" "$(find "$PLAIN" -name '*.part')" ""
free_disk "$PLAIN"
"$VSTACKFS" export --move "$MNT/files" "$PLAIN/files"
same video "$PLAIN/files/video (2)"
