#!/usr/bin/env bash
# Every held version of a file can be reached as docs/guide/TRASH.md says, also after its snapshot has expired.
. "$(dirname "$0")/../doc_lib.sh"
. "$ROOT/tests/e2e/trash_lib.sh"

# snapshot_of PATH INDEX: the snapshot of the version with that index in `trash ls`.
snapshot_of() {
    trash ls --json "$MNT/$1" | jq -r ".entries[$2].snapshot"
}

# snapshot_has PATH INDEX FILE
snapshot_has() {
    same "$3" "$MNT/.vstack/snapshots/$(snapshot_of "$1" "$2")/$1"
}

# make_versions FOLDER: leaves versions that were overwritten, deleted, and edited in place.
make_versions() {
    local name
    mkdir "$MNT/$1"
    for name in clip.mkv clip.part; do
        cp first "$MNT/$1/$name"
        cp second "$MNT/$1/$name"
        rm "$MNT/$1/$name"
        cp third "$MNT/$1/$name"
        rm "$MNT/$1/$name"
    done
    cp large "$MNT/$1/edited.mkv"
    sleep 1 # `trash ls` prints whole seconds, and an undo since the creation of the file would remove it.
    printf title | dd of="$MNT/$1/edited.mkv" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
}

# restore_versions FOLDER: gets all of those back without a snapshot.
restore_versions() {
    local extension time
    equal "the snapshots that are named" "$(trash ls --json "$MNT/$1" | jq -c '[.entries[].snapshot | values]')" '[]'
    for extension in mkv part; do
        for _ in 1 2 3; do trash restore "$MNT/$1/clip.$extension"; done
        same third "$MNT/$1/clip.$extension"
        same second "$MNT/$1/clip (2).$extension"
        same first "$MNT/$1/clip (3).$extension"
    done
    trash restore "$MNT/$1/edited.mkv"
    same large "$MNT/$1/edited (2).mkv"
    time=$(trash ls "$MNT/$1/edited.mkv" | sed -n '1s/ UTC .*/ UTC/p')
    with_clock vs undo --since "$time" "$MNT/$1/edited.mkv"
    same large "$MNT/$1/edited.mkv"
}

for version in first second third; do make_bytes "$version" 100000; done
make_bytes large $((CHUNK + 100000))
mkdir "$MNT"
set_clock 0
mount_with_clock
mkdir "$MNT/family"
trash policy "$MNT/family" hold >/dev/null

# ---- the guide's example ----

cp holiday.mkv "$MNT/family/wedding.mkv"
cp second "$MNT/family/wedding.mkv"
rm "$MNT/family/wedding.mkv"
# The numbers of the snapshots depend on the earlier changes of a library.
sed -e "s/change-1847/$(snapshot_of family/wedding.mkv 0)/" -e "s/change-1852/$(snapshot_of family/wedding.mkv 1)/" \
    "$ROOT/docs/guide/TRASH.md" >page.md
DOC_CONSOLE_PROMPT='$' python3 "$ROOT/tests/e2e/doc_console.py" page.md "## Restoring an older version"
same holiday.mkv "$MNT/family/original.mkv"
equal "the trash after the copy" "$(trashed "$MNT/family")" 'deleted:family/wedding.mkv overwritten:family/wedding.mkv'

# ---- within the retention ----

make_versions family/old
snapshot_has family/old/clip.mkv 0 first
snapshot_has family/old/clip.mkv 1 second
snapshot_has family/old/clip.mkv 2 third
snapshot_has family/old/edited.mkv 0 large

# ---- after the retention ----

vs trash config days=7 >/dev/null
cp first "$MNT/expires"
rm "$MNT/expires"
vs_umount
set_clock $((hours = 20 * 24))
mount_with_clock
run_until trash_is '[.entries[] | select(.path == "expires")] | length' 0
restore_versions family/old

# ---- after `trash empty` ----

make_versions family/new
snapshot_has family/new/clip.mkv 0 first
trash empty >/dev/null
restore_versions family/new
vs_umount
