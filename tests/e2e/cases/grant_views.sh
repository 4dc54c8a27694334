#!/usr/bin/env bash
# The view of a granted folder: it follows the folder and no other, agrees with the library at once, has snapshots of that
# folder alone, and admits only its people. A grant never comes back by itself.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../grant_lib.sh"
need_root "it acts as other users"

as() { setpriv --reuid "$1" --regid video --clear-groups -- "${@:2}"; } # as Samba's `force group` does
names() { find "$1/" -mindepth 1 -printf '%P\n' | sort | xargs; }
granted() { control '{"command":"folders"}' | jq -r '[.folders[] | select(.grants) | .path | if . == "" then "." else . end] | sort | join(" ")'; }

set_clock 0
mount_with_clock
share_with_group
as games ls "$MNT" >/dev/null || skip "other users cannot reach $MNT"
mkdir -p "$MNT"/{Clients/{Acme/Raw,Other},Stock}
echo acme >"$MNT/Clients/Acme/Raw/cut"
echo mistake >"$MNT/Clients/Acme/misfiled"
echo other >"$MNT/Clients/Other/secret"
folder=$MNT/.vstack/folders/$(stat -c %i "$MNT/Clients/Acme") view=$MNT/.vstack/folders/$(stat -c %i "$MNT/Clients/Acme")/files
person=$MNT/.vstack/people/$(id -u games).games
refute test -e "$folder"
grant Clients/Acme write:games
grant Stock read:games read:man

# ---- who may enter ----

equal "through the view" "$(as games cat "$view/Raw/cut")" acme
refute as man ls "$view"
refute as man ls "$person"
refute as games ls "$MNT/.vstack/folders"
equal "the folders of a person" "$(as games ls "$person" | xargs)" "Acme Stock"
refute ls "$MNT/.vstack/people/$(id -u games).another" # who has that uid on a new system disk
for change in "mkdir $person/Stock/new" "touch $person/Stock/new" "mv $person/Acme/Raw $person/Stock" "rmdir $person/Stock" \
    "touch $person/new" "setfattr -n user.vstack.redundancy -v auto $view" "getfattr -n user.vstack.grants $view"; do
    # shellcheck disable=SC2086  # the words of a command
    refute $change
done
expect_errno EXDEV rename "$view/Raw" "$MNT/Raw"
expect_errno EXDEV rename "$MNT/Clients/Other" "$view/Other"

# ---- both places agree, and each directory keeps its parent ----

exec {in_view}<"$view/Raw" {in_library}<"$MNT/Clients/Acme/Raw"
ls "$view/Raw" "$MNT/Clients/Acme/Raw" "$person/Acme/Raw" >/dev/null
equal "the open directories" "$(readlink "/proc/self/fd/$in_view" "/proc/self/fd/$in_library" | xargs)" "$view/Raw $MNT/Clients/Acme/Raw"
exec {in_view}<&- {in_library}<&-
for pair in "$view $MNT/Clients/Acme" "$MNT/Clients/Acme $view"; do
    read -r here there <<<"$pair"
    ls -lR "$there" >/dev/null
    mkdir "$here/dir"
    echo one >"$here/dir/a"
    equal "new names" "$(names "$there")" "Raw Raw/cut dir dir/a misfiled"
    equal "new content" "$(cat "$there/dir/a")" one
    echo two >>"$here/dir/a"
    equal "changed content" "$(xargs <"$there/dir/a")" "one two"
    refute flock "$here/dir/a" flock -n "$there/dir/a" true
    chmod 2770 "$here/dir"
    equal "a new mode" "$(stat -c %a "$there/dir")" 2770
    mv "$here/dir/a" "$here/Raw/b"
    mv "$here/dir" "$here/moved"
    refute test -e "$there/dir"
    equal "renamed names" "$(names "$there")" "Raw Raw/b Raw/cut misfiled moved"
    stat "$there/Raw/b" >/dev/null
    rm -r "$here/Raw/b" "$here/moved"
    refute test -e "$there/Raw/b"
    refute test -e "$there/moved"
done

# A media server that watches the library learns of new files.
python3 - "$MNT/Clients/Acme" "$view" "$PATIENCE_S" <<'PYTHON'
import ctypes, os, select, sys
libc, IN_CREATE = ctypes.CDLL(None), 0x100
watch = libc.inotify_init()
assert libc.inotify_add_watch(watch, sys.argv[1].encode(), IN_CREATE) >= 0
with open(sys.argv[2] + "/watched", "w") as f:
    f.write("text")
events = b""
while b"watched" not in events:
    assert select.select([watch], [], [], int(sys.argv[3]))[0], "no event"
    events += os.read(watch, 4096)
PYTHON
rm "$view/watched"

# ---- another folder takes its name ----

set_clock 2
past=$folder/snapshots/$(snapshot_name 2)
mv "$MNT/Clients/Acme/misfiled" "$MNT/Clients/Other"
echo newer >"$view/Raw/cut"
mv "$MNT/Clients/Acme" "$MNT/Done"
mv "$MNT/Clients/Other" "$MNT/Clients/Acme"
equal "the view" "$(names "$view")" "Raw Raw/cut"
equal "the person's folders" "$(names "$person")" "Done Done/Raw Done/Raw/cut Stock"
find "$folder/snapshots" -maxdepth 1 | finds -xF "$past"
equal "the snapshot" "$(names "$past") $(as games cat "$past/Raw/cut")" "Raw Raw/cut acme"
refute as games cat "$past/misfiled"
refute touch "$past/new"
refute test -e "$folder/snapshots/now"

# An open directory and the snapshots survive a restart of the worker.
(cd "$view/Raw" && vs restart "$MNT" >/dev/null && equal "after a restart" "$(cat cut "$past/Raw/cut" | xargs)" "newer acme")

# ---- the whole library ----

grant . read:man
top=$MNT/.vstack/folders/1/files
equal "the top" "$(as man ls -A "$top" | xargs)" "Clients Done Stock"
refute test -e "$top/.vstack"
refute test -e "$top/inbox"
mkdir "$MNT/Clients/Stock"
grant Clients/Stock read:man
equal "equal names" "$(as man ls "$MNT/.vstack/people/$(id -u man).man" | paste -sd,)" "Library,Stock,Stock (2)"
grant .
grant Clients/Stock

# ---- grants do not come back ----

cp -a "$MNT/Done" "$MNT/Copy"
cp -a "$view/" "$MNT/Copy of the view"
before=$(date -d "+2 hours" +@%s.%N) # by the clock of the mount
grant Stock
rm -r "$MNT/Done"
refute test -e "$folder"
with_clock vs undo --since "$before" "$MNT" >/dev/null
equal "grants after an undo" "$(cat "$MNT/Done/Raw/cut"):$(granted)" newer:
grant Done write:games
rm -r "$MNT/Done"
vs trash restore "$MNT/Done" >/dev/null
equal "grants after a restore" "$(cat "$MNT/Done/Raw/cut"):$(granted):$(as games ls "$person")" newer::

# A mirror may be older than a revocation, so only a library that is restored as a whole gets its grants.
grant Done write:games
grant . read:man
mkdir "$WORK/usb"
vs mirror "$MNT" "$WORK/usb" >/dev/null
rm -r "$MNT/Done"
vs mirror --restore "$WORK/usb" "$MNT" >"$WORK/said" || :
equal "grants after the restore of a folder" "$(cat "$MNT/Done/Raw/cut"):$(granted)" newer:.
vs_umount
DATA=$CASE_DIR/new
vs_mount
vs mirror --restore "$WORK/usb" "$MNT" >/dev/null
equal "grants after the restore of the library" "$(granted)" ". Done"
