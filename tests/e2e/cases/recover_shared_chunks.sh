#!/usr/bin/env bash
# Videos are edited in place in two histories, so their versions share chunks. Whatever gc lists, a salvage brings back, and
# `trash restore` gives each version a name.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

# edit STEM TEXT: change the end of the video, and keep a copy in $WORK/TEXT.
edit() {
    printf %s "$2" | dd of="$MNT/$1.mkv" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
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

echo "== each chunk has one owner"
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
