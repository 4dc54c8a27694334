#!/usr/bin/env bash
# Videos are edited in place in two histories, so their versions share chunks. Whatever gc lists, a salvage brings back, and
# `trash restore` gives each version a name.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

# edit STEM TEXT [N]: change chunk N of the video, by default the second, and keep a copy in $WORK/TEXT.
edit() {
    printf %s "$2" | dd of="$MNT/$1.mkv" bs=1 seek=$((${3:-1} * CHUNK + 5)) conv=notrunc status=none
    cp "$MNT/$1.mkv" "$WORK/$2"
}

sums() {
    md5sum "$@" | cut -c-32 | sort -u | xargs
}

# has_versions STEM FILE...: repeated restores come to an end, and leave these contents.
has_versions() {
    for _ in {1..8}; do trash restore "$MNT/$1.mkv" >/dev/null || break; done
    refute trash restore "$MNT/$1.mkv"
    equal "the versions of $1" "$(sums "$MNT/$1"*.mkv)" "$(sums "${@:2}")"
}

# Purging the trash damages no file, and deleting the files frees everything.
each_chunk_has_one_owner() {
    fingerprint "$MNT" >restored
    trash release
    trash empty
    await "$PATIENCE_S" has_no_orphans
    vs_remount
    tree_is restored
    vs fsck --verify --mount "$MNT"
    rm "$MNT"/*.mkv
    trash release
    trash empty
    await_stored 0
}

cd "$WORK"
make_bytes original $((CHUNK + 2 * INLINE))
vs_mount
for stem in both deleted trashed; do cp original "$MNT/$stem.mkv"; done
await "$PATIENCE_S" is_logged
vs backup backup --mount "$MNT"
edit both theirs_first
edit both theirs_second
edit deleted theirs_deleted
edit trashed theirs_trashed
rm "$MNT/trashed.mkv"

restore_and_mount backup
edit both ours
rm "$MNT/deleted.mkv"
unknown_files | finds 'both.mkv=.* deleted.mkv=.* trashed.mkv='

echo "== the merge loses nothing"
salvage_and_mount
finds 'both.mkv: it has another version' said
equal "what gc names" "$(unknown_files)" ''
same ours "$MNT/both.mkv"
same theirs_deleted "$MNT/deleted.mkv"
equal "what is held" "$(trash ls --json | jq -r '[.entries[] | select(.hold) | .path] | join(" ")')" both.mkv
release_hold
has_versions both original ours theirs_first theirs_second
has_versions deleted original theirs_deleted
has_versions trashed original theirs_trashed

each_chunk_has_one_owner

echo "== two files have the chunks of a version; a deleted one has those of a commit, and its folder is gone"
make_bytes long $((2 * CHUNK + 2 * INLINE))
mkdir "$MNT/folder"
for stem in split folder/gone; do cp long "$MNT/$stem.mkv"; done
await "$PATIENCE_S" is_logged
vs backup backup2 --mount "$MNT"
edit split between 2
edit split theirs_split 1
edit folder/gone theirs_gone 1
rm -r "$MNT/folder"
restore_and_mount backup2
edit split ours_first 0
edit split ours_split 2
edit folder/gone ours_gone 2
trash empty
rm -r "$MNT/folder"
unknown_files | finds 'gone.mkv=.* split.mkv='
salvage_and_mount
finds 'split (2).mkv: it is now a held version of .*split.mkv' said
equal "what gc names" "$(unknown_files)" ''
same ours_split "$MNT/split.mkv"
equal "the mode of a file without its folder" "$(stat -c %a "$MNT/gone.mkv")" 600
release_hold
has_versions split ours_split between theirs_split
has_versions gone ours_gone theirs_gone
each_chunk_has_one_owner

echo "== the trash is off"
trash config days=0
head -c "$CHUNK" original >"$MNT/bare.mkv" # The edits append, so they free no chunk that the backup needs.
await "$PATIENCE_S" is_logged
vs backup backup3 --mount "$MNT"
edit bare theirs_bare
restore_and_mount backup3
edit bare ours_bare
unknown_files | finds 'bare.mkv='
salvage_and_mount
finds 'the trash is on' said
equal "what gc names" "$(unknown_files)" ''
release_hold
has_versions bare ours_bare theirs_bare
each_chunk_has_one_owner

echo "== without a snapshot, only the commits name the versions"
vs redundancy set --wait "$MNT" replicate:5
cp original "$MNT/alone.mkv"
edit alone first
edit alone second
stop_logged
rm -r "$DATA"/nodes/n{1..3}
refute vs salvage --from "$DATA" --into "$DATA/meta" --set-aside >said
finds 'no metadata snapshot' said
vs_mount
equal "what gc names" "$(unknown_files)" ''
same second "$MNT/alone.mkv"
has_versions alone original first second
