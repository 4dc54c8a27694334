#!/usr/bin/env bash
# The mount gives the files the ids that setup requests after the loss of a system disk: two users swap, and a group moves.
# That covers ACLs, the inbox, the trash and snapshots, also if it is killed halfway, or gets the request again.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "it changes owners"
chmod 755 "$CASE_DIR" "$WORK"
MANY=1500

as() { setpriv --reuid "$1" --regid "$1" --clear-groups -- "${@:2}"; }
request() { # RECOVERY
    printf '{"recovery":"%032x","trash_end":0,"users":[{"from":4001,"to":4002},{"from":4002,"to":4001}],"groups":[{"from":4003,"to":4004}]}' \
        "$1" >"$DATA/renumbering.json"
}
rights() { # DIRECTORY
    (cd "$1" && find . -path ./.vstack -prune -o ! -type l -print0 | sort -z | xargs -0 getfacl -n && find . -type l -printf '%p %U\n')
}
renumbered() { sed 's/4001/FIRST/; s/4002/4001/; s/FIRST/4002/; s/4003/4004/'; }
count_of() { find "$MNT/many" -type f -uid "$1" | wc -l; }

set_clock 0
mount_with_clock
chown 0:4003 "$MNT"
mkdir "$MNT"/{many,shared,gone} "$MNT/inbox/trip"
echo first >"$MNT/inbox/trip/clip"
await "$PATIENCE_S" test -e "$MNT/trip/clip"
chown 4001 "$MNT/inbox/trip"
chown 4005 "$MNT/trip"
setfacl -m u:4001:rx,g:4003:rwx,d:u:4002:r,d:g:4003:rw "$MNT/shared"
for name in private deleted rewritten listed; do
    echo "$name" >"$MNT/$name"
    chmod 600 "$MNT/$name"
done
chown 4001:4003 "$MNT"/{private,deleted,rewritten,gone}
setfacl -m u:4001:r "$MNT/listed"
ln "$MNT/private" "$MNT/shared/link"
ln -s nowhere "$MNT/symlink"
chown -h 4002 "$MNT/symlink"
chmod 777 "$MNT/many"
(cd "$MNT/many" && seq $MANY | setpriv --reuid 4001 --regid 4003 --clear-groups xargs touch)
set_clock 2
snapshot=$MNT/.vstack/snapshots/$(snapshot_name 2)
since=@$((EPOCHSECONDS + 3600))
rights "$MNT" | renumbered >"$WORK/expected"
rm -r "$MNT"/{deleted,gone}
echo again >"$MNT/rewritten"
setfacl -m u:4001:rw "$MNT/listed"
vs_umount

echo "== a damaged request is refused"
echo '{"users":[{"from":4001,"to":0}]}' >"$DATA/renumbering.json"
vs_refused 'renumbering.json' --data "$DATA" "$MNT"

echo "== it is killed halfway; a sync covers at most 33 files"
request 1
refute with_clock timeout -k 5 "$PATIENCE_S" strace -f -o /dev/null -e trace=fdatasync -e inject=fdatasync:signal=KILL:when=30 \
    "$VSTACKFS" -f --data "$DATA" "$MNT"
exists "$DATA/renumbering.plan"
mount_with_clock -o ro
at_least "files that are done" "$(count_of 4002)" 1
at_least "files that are left" "$(count_of 4001)" 1
vs_umount
mount_with_clock
absent "$DATA/renumbering.json"
absent "$DATA/renumbering.plan"
equal "files of the new id" "$(count_of 4002)" $MANY

echo "== the same request changes nothing"
vs_umount
request 1
mount_with_clock
absent "$DATA/renumbering.json"
equal "files of the new id" "$(count_of 4002)" $MANY

echo "== snapshots follow the names, also in a new worker"
vs restart "$MNT"
for name in private deleted rewritten listed; do
    equal "the owner reads" "$(as 4002 cat "$snapshot/$name")" "$name"
    refute as 4001 cat "$snapshot/$name"
done

echo "== so do the trash and undo"
trash restore "$MNT/deleted"
equal "owner of a restored file" "$(stat -c %u:%g "$MNT/deleted")" 4002:4004
with_clock vs undo "$MNT" --since "$since" --permissions
rights "$MNT" | diff "$WORK/expected" -
trash_is "[.entries[] | select(.alarm)]" "[]"

echo "== a second recovery swaps them back"
vs_umount
request 2
mount_with_clock
equal "the owner reads" "$(as 4001 cat "$snapshot/private")" private
refute as 4002 cat "$snapshot/private"
vs_umount

echo "== a released library that was renumbered once carries out its plan for a second time"
released=$ROOT/tests/released/5f2d11db/renumbered
tar -C "$CASE_DIR" -xJf "$released.tar.xz"
DATA=$CASE_DIR/renumbered
vs_mount
vs undo --permissions --since "$(<"$released.since")" "$MNT/note"
equal owners "$(stat -c %u:%g "$MNT"/{note,folder} | xargs)" '1003:2003 1003:2003'
equal "named entries" "$(getfacl -np "$MNT"/{note,folder} | grep -E ':[0-9]+:' | xargs)" 'group:2003:r-- default:user:1003:r--'
vs_umount
