#!/usr/bin/env bash
# .vstack/snapshots shows the library as it was, read-only and with the permissions of that time and of the present.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_nobody

set_clock 0
mount_with_clock -o allow_other
snapshots=$MNT/.vstack/snapshots
listed() { find "$snapshots" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort; }
state_of() { # DIR: like tree_of, with the times of directories
    tree_of "$1"
    fingerprint "$1"
}
same_state() { # WHAT DIR
    state_of "$2" | diff "$WORK/before" - >&2 || fail "$1: the tree differs"
}

fill_library "$MNT"
original=$(make_video mkv small)
cp "$original" "$MNT/video.mkv"
install -m 600 "$MNT/show/a" "$MNT/private"
install -m 600 "$MNT/show/a" "$MNT/shared"
setfacl -m "u:$NOBODY:r" "$MNT/shared"
install -m 644 "$MNT/show/a" "$MNT/denied"
setfacl -m "u:$NOBODY:-" "$MNT/denied"
state_of "$MNT" >"$WORK/before"
fixed=$snapshots/$(readlink "$snapshots/now")
set_clock 2
old=$snapshots/$(snapshot_name 2)
listed | finds -x "${old##*/}"
refute test -e "$snapshots/$(snapshot_name -1)" # The library did not exist yet.
same_state "an unchanged library" "$old"

# An open file stays on its version, also in the next worker.
exec 3<"$old/video.mkv" 4<"$old/show/big"
cp "$MNT/show/big" "$WORK/big"
echo begun >"$MNT/show/first.part"
same_state "after a temporary name was made" "$old"
rm "$MNT/show/first.part"
wreck_library "$MNT"
head -c 100000 "$WORK/big" >"$MNT/video.mkv"
chmod 644 "$MNT/private"
chmod 600 "$MNT/shared"
setfacl -b "$MNT/denied"
echo later >"$MNT/download.part"
same "$original" <(cat <&3)
vs restart "$MNT" >&2
same "$WORK/big" <(cat <&4)
exec 3<&- 4<&-

same_state "after changes of every kind" "$old"
same_state "the point that was now" "$fixed"
rm "$MNT/download.part"
cp -a "$old" "$WORK/copy"
same_state "a copy" "$WORK/copy"
equal "the checksum of an old version" "$(vattr "$old/video.mkv" sha256)" "$(sha256_of "$original")"
ffmpeg -v error -xerror -i "$old/video.mkv" -f null -
refute test -e "$old/inbox"

as_nobody cat "$MNT/private" "$MNT/denied" "$old/show/a" >/dev/null
refute as_nobody cat "$old/show/notes"
refute as_nobody cat "$old/shared"
refute as_nobody cat "$MNT/shared"
refute as_nobody cat "$old/denied"
refute as_nobody cat "$old/private"
refute as_nobody cat "$MNT/renamed/notes"
refute as_nobody ls "$old/show/season 1"

refused() {
    "$@" 2>"$WORK/said" && fail "a snapshot was changed: $*"
    finds 'Read-only file system' <"$WORK/said" || fail "$*: $(cat "$WORK/said")"
}
refused dd if=/dev/null of="$old/show/a"
refused touch "$old/show/a"
refused touch "$old/new"
refused mkdir "$snapshots/new"
refused rm "$old/show/a"
refused chmod 777 "$old/show"
refused setfattr -n user.rating -v 2 "$old/show/a"
refute ln "$old/show/a" "$MNT/linked"

{
    find "$MNT" "$MNT/.vstack"
    du -a "$MNT"
    rsync -a --list-only "$MNT/"
} >"$WORK/walked"
refute grep @GMT "$WORK/walked"

# Restoring and undoing are changes like any other.
trash restore "$MNT/video.mkv" >/dev/null
echo worse >"$MNT/video (2).mkv"
rm -r "$MNT/renamed"
same_state "after a restore" "$old"

# Each way in which a temporary name leaves changes the time of its directory, but not in a snapshot.
mkdir "$MNT"/{removed,moved,finished,target,exported}
touch "$MNT"/{removed,moved,finished}/a.part
echo deleted >"$MNT/exported/a"
rm "$MNT/exported/a"
echo only >"$MNT/exported/a"
ln "$MNT/exported/a" "$MNT/exported/b"
set_clock 4
later=$snapshots/$(snapshot_name 4)
attributes_of() { find "$1" -printf '%P %y %s %m %T@\n' | sort; }
attributes_of "$later" >"$WORK/later"
rm "$MNT/removed/a.part"
mv "$MNT/moved/a.part" "$MNT/target/"
mv "$MNT/finished/a.part" "$MNT/a"
attributes_of "$later" | diff "$WORK/later" - >&2 || fail "temporary names have changed a snapshot"

# An exported file keeps its names there, like one that has left the trash.
mkdir "$WORK/exported"
vs export --move --yes "$MNT/exported" "$WORK/exported" >&2
attributes_of "$later" | diff "$WORK/later" - >&2 || fail "an export has changed a snapshot"
expect_errno ENODATA open "$later/exported/a" r
expect_errno ENODATA open "$later/exported/b" r
trash restore "$MNT/exported" >&2
equal "a restore after the export" "$(cd "$MNT/exported" && grep . ./*)" deleted

set_clock $((5 * 24))
before=$(snapshot_name $((5 * 24)))
listed >"$WORK/listed"
if [ "$before" = "$(snapshot_name $((5 * 24)))" ]; then # No hour has begun meanwhile.
    for hours in $(seq 97 120); do snapshot_name "$hours"; done | diff - <(tail -24 "$WORK/listed")
    equal "snapshots of earlier days" "$(head -n -24 "$WORK/listed" | cut -d- -f3 | uniq -c | xargs)" "4 00.00.00"
fi
same_state "a snapshot that is no longer listed" "$old"

# Without its history a snapshot is an error, and never an empty or a partial directory.
exec 3<"$old/show"
trash empty >/dev/null
refute python3 -c 'import os; os.listdir(3)'
exec 3<&-
await "$PATIENCE_S" test ! -e "$old"
await "$PATIENCE_S" test ! -e "$fixed"
trash config days=0 >/dev/null
equal "snapshots without a trash" "$(listed)" ""
refute readlink "$snapshots/now"
