#!/usr/bin/env bash
# ACLs in the inbox and the trash, through import, export and mirror, and after a crash, a restore and a salvage.
# posix_rules.sh compares the system calls with ext4.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "it becomes an ordinary user"
need_nobody

acl() { # PATH: on one line
    getfacl -cnEp "$1" | xargs
}

acls() { # DIR
    (cd "$1" && find . -print0 | sort -z | xargs -0 getfacl -n)
}

mkdir -p "$WORK/source/sub"
echo plain >"$WORK/source/plain"
setfacl -m "u:$NOBODY:rx,g::-,d:u:$NOBODY:r,d:g:4242:rw" "$WORK/source/sub" || skip "$WORK has no ACLs"
make_bytes "$WORK/source/sub/film.ts" 100000
acls "$WORK/source" >"$WORK/source.acls"

vs_mount -o allow_other
cd "$MNT"

echo "== the root, whose ACL the mount caches"
for _ in 1 2; do
    setfacl -m "u:$NOBODY:-" .
    refute as_nobody ls
    setfacl -m "u:$NOBODY:rx" .
    as_nobody ls
    chmod g=w .
    refute as_nobody ls
    equal "the mask" "$(getfacl -cE . | grep mask)" mask::-w-
done
setfacl --set u::rwx,g::rx,o::rx .

echo "== import and export"
mkdir imported "$WORK/exported"
setfacl -m d:u:4243:rwx imported
cp -a "$WORK/source" "$WORK/disk"
redundant_storage
"$VSTACKFS" import --move "$WORK/disk" "$MNT/imported"
setfacl -k imported
acls imported | diff "$WORK/source.acls" -
"$VSTACKFS" export "$MNT/imported" "$WORK/exported"
acls "$WORK/exported" | diff "$WORK/source.acls" -

echo "== mirror, also of a changed and a removed ACL"
mkdir "$WORK/mirror"
for change in : "setfacl -m u:4244:r imported/plain" "setfacl -R -b imported"; do
    $change
    "$VSTACKFS" mirror "$MNT/imported" "$WORK/mirror"
    diff <(acls imported/sub && acl imported/plain) <(acls "$WORK/mirror/sub" && acl "$WORK/mirror/plain")
done

echo "== inbox"
mkdir shows
setfacl -m "d:u:$NOBODY:rwx,d:g::-,d:o::-" shows
setfacl -m d:u:4243:r inbox
mkdir -p inbox/shows/season
echo inherits >inbox/shows/season/a.nfo
cp -a "$WORK/source/sub" inbox/shows/
echo top >inbox/top.nfo
for file in shows/season/a.nfo shows/sub/film.ts top.nfo; do await "$PATIENCE_S" exists $file; done
equal "at the top" "$(acl top.nfo)" "user::rw- user:4243:r-- group::r-x mask::r-- other::r--"
equal "published" "$(acl shows/season/a.nfo)" "user::rw- user:$NOBODY:rwx group::--- mask::r-- other::---"
equal "a published directory" "$(getfacl -cnd shows/season)" "$(getfacl -cnd shows)"
equal "copied with ACLs" "$(acls shows/sub)" "$(acls "$WORK/source/sub")"
as_nobody cat shows/season/a.nfo
setfacl -m "u:$NOBODY:-" inbox/shows/season/a.nfo inbox/shows/season
refute as_nobody ls shows/season
equal "set through the inbox" "$(acl shows/season/a.nfo)" "$(acl inbox/shows/season/a.nfo)"
# An overwrite through the inbox makes a copy, which must not give the mask to the group.
printf X | dd of=inbox/shows/season/a.nfo conv=notrunc status=none
await "$PATIENCE_S" exists "shows/season/a (2).nfo"
equal "the copy" "$(acl "shows/season/a (2).nfo")" "$(acl shows/season/a.nfo)"

setfacl -k -m "u:$NOBODY:rwx" inbox
mkdir allowed denied
chgrp "$NOBODY" denied
setfacl -m "u:$NOBODY:rwx" allowed
setfacl -m u:4243:rwx denied # The mode is 775 now.
as_nobody sh -c 'mkdir inbox/denied inbox/allowed && echo x | tee inbox/denied/b.nfo inbox/allowed/b.nfo'
await "$PATIENCE_S" exists allowed/b.nfo
is_refused() {
    vs inbox ls --mount "$MNT" | grep -i 'denied/b.nfo.*permission'
}
await "$PATIENCE_S" is_refused
absent denied/b.nfo

echo "== undo and restore"
cp -a "$WORK/source" tree
echo other >tree/other
acls tree >"$WORK/tree.acls"
since=$(now)
chmod 600 tree/sub/film.ts
setfacl -m u:4243:rw,m::rw tree/sub/film.ts tree/plain
setfacl -b tree/sub
rm tree/other
vs undo --permissions --since "$since" "$MNT/tree"
acls tree | diff "$WORK/tree.acls" -
echo rewritten >tree/sub/film.ts
trash restore "$MNT/tree/sub/film.ts"
equal "a restored version" "$(acl "tree/sub/film (2).ts")" "$(acl tree/sub/film.ts)"
rm -r tree
trash restore "$MNT/tree"
rm "tree/sub/film (2).ts"
acls tree | diff "$WORK/tree.acls" -
rm tree/sub/film.ts
mv tree/sub .moved # A file does not follow its directory to a hidden name.
trash restore "$MNT/tree/sub/film.ts"
acls tree | diff "$WORK/tree.acls" -

echo "== permissions in the trash"
cp "$VSTACKFS" vstackfs
user() {
    as_nobody ./vstackfs "$@" --mount "$MNT" 2>>"$CASE_DIR/said"
}
mkdir -m 700 hidden
chgrp "$NOBODY" hidden
setfacl -m u:4243:rwx hidden
echo x | tee hidden/c allowed/readable allowed/secret allowed/mine
chmod 600 allowed/readable
chown "$NOBODY" allowed/mine
setfacl -m "u:$NOBODY:r" allowed/readable
setfacl -m "u:$NOBODY:-" allowed/secret
rm hidden/c allowed/readable allowed/secret
user trash ls --json >"$WORK/listed"
refute grep hidden "$WORK/listed"
refute user trash restore allowed/secret
user trash restore allowed/readable
since=$(now)
setfacl -m u:4243:rw allowed/mine
user undo --since "$since" allowed
equal "undone by the owner" "$(acl allowed/mine)" "user::rw- group::r-- other::r--"
rm vstackfs

echo "== a new worker"
exec 7>shows/open
echo committed >&7
sync shows/open
acls shows >"$WORK/shows.acls"
vs restart --mount "$MNT"
exec 7>&-
acls shows | diff "$WORK/shows.acls" -
(umask 027 && : >masked)
equal "the umask" "$(stat -c %a masked)" 640

is_intact() {
    vs_mount -o allow_other
    acls "$MNT/shows" | diff "$WORK/shows.acls" -
    (cd "$MNT" && as_nobody cat shows/open && refute as_nobody ls hidden)
    vs_umount
}

echo "== a crash, a restore and a salvage"
cd /
vs backup "$WORK/backup" --mount "$MNT"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
vs_kill9
is_intact
rm -r "$DATA/meta"
vs salvage --from "$DATA" --into "$DATA/meta"
is_intact
rm -r "$DATA/meta"
vs restore "$WORK/backup" --data "$DATA"
is_intact
