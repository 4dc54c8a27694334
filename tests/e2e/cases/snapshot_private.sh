#!/usr/bin/env bash
# Snapshots, the trash and its restores give nobody what the library no longer lets them reach.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_nobody

vs_mount -o allow_other
cp "$VSTACKFS" "$MNT/vstackfs" # The build directory may be closed to others.
cd "$MNT"
mkdir -m 777 open open/{closed,listless,moved,deleted} open/{closed,moved}/sub
mkdir -m 700 vault
mkdir -m 777 vault/project
files=(open/{mode,owner,acl,moved_file,linked,then_deleted,version} open/{closed,moved}/sub/file open/{listless,deleted}/file)
still_open=(open/{plain,renamed,removed,group})
for file in "${files[@]}" "${still_open[@]}" vault/project/file; do echo secret >"$file"; done
setfattr -n user.note -v secret open/mode
since=$(now)
old=$(realpath .vstack/snapshots/now)
as_nobody cat "${files[@]/#/$old/}" >/dev/null # The kernel has cached all names.

for file in open/{mode,moved_file,version}; do echo newer >"$file"; done
chmod 600 open/{mode,then_deleted}
chown 1001:1001 open/owner && chmod 640 open/owner
chgrp 1001 open/group && chmod 640 open/group
setfacl -m "u:$NOBODY:-" open/acl
chmod 700 open/{closed,deleted}
chmod 711 open/listless
mv open/{moved,moved_file} vault
ln open/linked vault && rm open/linked
rm -r open/{then_deleted,deleted,removed} vault/project/file
mv open/renamed open/new_name
mv vault/project open
trash restore "$MNT/open/version" >/dev/null
chmod 600 "open/version (2)"

cat "${files[@]/#/$old/}" >/dev/null
for file in "${files[@]}"; do
    [ "$file" = open/listless/file ] || refute as_nobody cat "$old/$file"
done
as_nobody cat "$old"/open/{listless/file,plain,renamed,removed} >/dev/null
setpriv --reuid "$NOBODY" --regid "$NOBODY" --groups 1001 cat "$old/open/group" >/dev/null
refute as_nobody cat "$old/open/group"
refute as_nobody ls "$old/open/listless"
refute as_nobody stat "$old/open/closed/sub"
refute as_nobody stat "$old/open/moved_file"
refute as_nobody getfattr -n user.note "$old/open/mode"
refute as_nobody getfattr -n user.vstack.sha256 "$old/open/mode"
equal "the names that others see" "$(as_nobody ls "$old/open" | xargs)" \
    "acl closed deleted group listless mode owner plain removed renamed then_deleted version"
equal "the mode in the snapshot" "$(stat -c %a "$old/open/mode")" 644

equal "the trash that others see" \
    "$(as_nobody ./vstackfs trash ls --json "$MNT" | jq -r '[.entries[].path] | sort | join(" ")')" \
    "open/deleted open/mode open/removed open/then_deleted"
for name in mode moved_file linked; do refute as_nobody ./vstackfs trash restore "$MNT/open/$name"; done
absent "open/mode (2)"
absent open/moved_file
absent open/linked
as_nobody ./vstackfs trash restore "$MNT/open/removed" >/dev/null

refute as_nobody ./vstackfs undo --since "$since" "$MNT/open/moved_file" >"$WORK/undone"
finds 'directories that you may not list' <"$WORK/undone"
refute grep vault "$WORK/undone"
refute as_nobody ./vstackfs undo --since "$since" "$MNT/open/linked"
absent open/linked

# A version that is restored beside its file is as private as that file.
echo newer | tee open/{acl,owner} >/dev/null
setfacl -m u:1002:- open/acl
chown 1002 open/owner
for name in mode acl owner; do
    trash restore "$MNT/open/$name" >/dev/null
    equal "the content of $name" "$(cat "open/$name (2)")" secret
    equal "the permissions of $name" "$(getfacl -n "open/$name (2)" | tail -n +2)" "$(getfacl -n "open/$name" | tail -n +2)"
done

echo "== the top directory of a snapshot keeps its attributes, and is closed with the library's"
attributes() { stat -c '%a %u:%g' "$1" && getfacl -cnp "$1" && getfattr --absolute-names --only-values -n user.note "$1"; }
setfattr -n user.note -v before "$MNT"
since=$(now)
old=$(realpath .vstack/snapshots/now)
before=$(attributes "$old") modified=$(stat -c %y "$old")
touch video.part
setfattr -n user.note -v after "$MNT"
setfacl -m u:1001:rwx "$MNT"
chown 1001:1001 "$MNT"
chmod 711 "$MNT"
equal "the top directory of the snapshot" "$(attributes "$old")" "$before"
equal "its time" "$(stat -c %y "$old")" "$modified"
refute as_nobody ls "$old"
vs undo --permissions --since "$since" "$MNT" | finds '^attributes \.$'
equal "the top directory after an undo" "$(attributes "$MNT")" "$before"
cd /

echo "== such a snapshot of an earlier version"
vs_umount
sample=$ROOT/tests/released/e70bec87
tar -xf "$sample/sealed.tar.xz" -C "$CASE_DIR"
DATA=$CASE_DIR/sealed
vs_mount
old=$MNT/.vstack/snapshots/$(cat "$sample/sealed.snapshot")
equal "its files" "$(ls "$old") $(cat "$old/video.part")" "video.part before"
equal "the modes of its top directory and the library's" "$(stat -c %a "$old" "$MNT" | xargs)" "755 700"
