#!/usr/bin/env bash
# mount-examples/smb.conf: only members connect, and they copy, rename and delete. Once it is opened, a guest plays a film and
# cannot change it. Nobody finds an empty library while the store is not mounted. In a network of its own.
if [ -z "${VS_OWN_NETWORK:-}" ] && [ "$(id -u)" -eq 0 ]; then
    VS_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "smbd changes to the user who asks"
for tool in smbd smbclient smbpasswd; do
    command -v $tool >/dev/null || skip "$tool is missing (packages samba, smbclient)"
done
[ -e "$(smbd -b | awk '$1 == "MODULESDIR:" { print $2 }')/vfs/shadow_copy2.so" ] ||
    skip "shadow_copy2 is missing (package samba-vfs-modules)"

server= # it makes a session of its own, and ends all of it
at_exit() {
    local pid
    [ -n "$server" ] || return 0
    kill "$server"
    wait
    # A child that has served a client keeps the mount busy until it has exited.
    for pid in $(pgrep -s "$server"); do gone_within "$PATIENCE_S" "$pid"; done
}

ip link set lo up
mkdir "$WORK/samba"
chmod 755 "$CASE_DIR" "$WORK"
{
    echo "[global]"
    echo "map to guest = bad user" # as in Debian's smb.conf
    for dir in private\ dir ncalrpc\ dir {lock,state,cache,pid}\ directory; do echo "$dir = $WORK/samba"; done
    printf '[homes]\nvalid users = %%S\n'
    sed "s|/mnt/videos|$MNT|; s|@media|root @daemon|; s|= media|= root|" "$ROOT/mount-examples/smb.conf"
    # The first share again, opened as its comment says.
    sed "/map to guest =/d; /^\[inbox]/,\$d; s|^\[videos]|[opened]|; s|guest ok = no|guest ok = yes|; /valid users =/d; s|/mnt/videos|$MNT|; s|@media|root|" \
        "$ROOT/mount-examples/smb.conf"
    printf '[everything]\npath = %s\nread only = no\nadmin users = root\n' "$MNT"
} >"$WORK/smb.conf"
testparm -s "$WORK/smb.conf" >"$WORK/parsed" 2>"$WORK/said" || fail "testparm: $(cat "$WORK/said")"
refute grep -i 'unknown\|error' "$WORK/said"
for user in root daemon bin; do printf 'secret\nsecret\n' | smbpasswd -c "$WORK/smb.conf" -s -a $user >"$WORK/said"; done
smbd -F -s "$WORK/smb.conf" -l "$WORK/samba" </dev/null >"$WORK/smbd.log" 2>&1 &
server=$!

smb() { # SHARE USER%PASSWORD COMMAND
    (cd "$WORK" && timeout "$PATIENCE_S" smbclient -s "$WORK/smb.conf" "//127.0.0.1/$1" -U "$2" -c "$3" >"$WORK/said" 2>&1)
}
is_open_in_smbd() { { find /proc/[0-9]*/fd -lname "$MNT/film.mkv" || :; } | finds .; } # processes come and go
listens() { (: </dev/tcp/127.0.0.1/445) }

await "$PATIENCE_S" listens
refute smb videos daemon%secret ls
film=$(make_video mkv small)
set_clock 0
mount_with_clock
cp "$film" "$MNT/film.mkv"
refute smb videos 'Anna Smith%her PIN' ls
finds LOGON_FAILURE <"$WORK/said" # Only then does Windows ask for a password.
refute smb daemon daemon%secret ls
sed -i '/map to guest = never/d' "$WORK/smb.conf"
kill -HUP "$server"
await "$PATIENCE_S" smb opened guest% ls
for stranger in % guest% bin%secret; do
    refute smb videos $stranger "get film.mkv got.mkv"
    finds 'tree connect failed: NT_STATUS_ACCESS_DENIED' <"$WORK/said"
done
smb videos daemon%secret "get film.mkv got.mkv" || fail "a member gets no film: $(cat "$WORK/said")"
rm "$WORK/got.mkv"
smb opened guest% "get film.mkv got.mkv" || fail "a guest gets no film: $(cat "$WORK/said")"
same "$film" "$WORK/got.mkv"
# The session and its open file survive a restart and a crash of the worker.
{
    echo 'open film.mkv'
    await "$PATIENCE_S" is_open_in_smbd
    vs restart "$MNT" >&2
    if printf '6.9\n%s\n' "$(uname -r)" | sort -C -V; then kill -KILL "$(vs_worker_pid)"; fi
    echo "get film.mkv $WORK/again.mkv"
} | timeout "$PATIENCE_S" smbclient -s "$WORK/smb.conf" //127.0.0.1/opened -U guest% >"$WORK/said"
same "$film" "$WORK/again.mkv"
smb opened guest% "del film.mkv" || :
exists "$MNT/film.mkv"
refute smb inbox guest% ls
smb inbox root%secret "put got.mkv new.mkv" || fail "a member cannot copy in: $(cat "$WORK/said")"
await "$PATIENCE_S" test -e "$MNT/new.mkv"
same "$film" "$MNT/new.mkv"

# A member without privileges, in a folder that belongs to the group.
install -d -m 2775 -g daemon "$MNT/family"
cp "$film" "$MNT/family/old.mkv"
smb videos daemon%secret 'cd family; mkdir 2020; rename old.mkv 2020/named.mkv; put got.mkv 2020/added.mkv'
same "$film" "$MNT/family/2020/named.mkv"
equal "the group's permissions" "$(stat -c %A "$MNT"/family/2020{,/added.mkv} | cut -c 5-6 | xargs)" "rw rw"
smb videos daemon%secret 'del family/2020/named.mkv'
absent "$MNT/family/2020/named.mkv"

# A Mac writes its metadata files several times while it copies a video.
for n in 1 2 3; do
    echo "version $n" >"$WORK/metadata"
    [ $n != 2 ] || smb inbox root%secret "put got.mkv mac.mkv"
    smb inbox root%secret "put metadata ._mac.mkv; put metadata .DS_Store"
    for name in ._mac.mkv .DS_Store; do await "$PATIENCE_S" same "$WORK/metadata" "$MNT/$name"; done
done
await "$PATIENCE_S" same "$film" "$MNT/mac.mkv"
# With vfs_fruit it sends them as streams, also just after the video has left the inbox.
{ printf 'AFP\0\0\0\1\0\0\0\0\0\0\0\0\200MooVTVOD'; head -c 36 /dev/zero; } >"$WORK/finder-info"
smb inbox root%secret "put got.mkv tagged.mkv; put finder-info tagged.mkv:AFP_AfpInfo; put metadata tagged.mkv:tags" ||
    fail "a Mac cannot write its streams: $(cat "$WORK/said")"
await "$PATIENCE_S" same "$film" "$MNT/tagged.mkv"
smb opened guest% "get tagged.mkv:AFP_AfpInfo got-info; get tagged.mkv:tags got-tags" || fail "streams: $(cat "$WORK/said")"
same "$WORK/finder-info" "$WORK/got-info"
same "$WORK/metadata" "$WORK/got-tags"
equal "files of the tagged video" "$(find "$MNT" -name '*tagged*')" "$MNT/tagged.mkv"
equal "numbered files" "$(find "$MNT" -maxdepth 1 -name '*(*')" ""

# A name that Windows forbids is not mangled.
mkdir "$MNT/Film: Sequel?"
smb opened guest% 'ls Film*'
finds 'Film.* Sequel' <"$WORK/said" || fail "a name with a colon is listed as: $(cat "$WORK/said")"

# A client for which smbd acts as root deletes a video, and cannot remove it from the trash.
smb everything root%secret "del new.mkv" || fail "the administrator cannot delete: $(cat "$WORK/said")"
refute test -e "$MNT/new.mkv"
echo '{"command":"trash-empty"}' >"$WORK/request"
for attempt in 'put request .vstack/trash' 'put request .vstack/control' 'del .vstack/trash' 'deltree .vstack'; do
    smb everything root%secret "$attempt" || :
done
vs trash restore "$MNT/new.mkv" >/dev/null
same "$film" "$MNT/new.mkv"

# Previous Versions: a guest lists them, and gets an overwritten video and a deleted folder, but no private file.
mkdir "$MNT/show"
echo episode >"$MNT/show/one"
install -m 600 "$MNT/show/one" "$MNT/show/private"
set_clock 2
version=$(snapshot_name 2)
echo broken >"$MNT/film.mkv"
rm -r "$MNT/show"
smb opened guest% "allinfo film.mkv"
finds "^$version" <"$WORK/said" || fail "no previous version is offered: $(cat "$WORK/said")"
smb opened guest% "get $version/film.mkv old.mkv" || fail "a guest gets no previous version: $(cat "$WORK/said")"
same "$film" "$WORK/old.mkv"
smb opened guest% "ls $version/show/*"
finds '^ *one ' <"$WORK/said" || fail "the deleted folder is not listed: $(cat "$WORK/said")"
mkdir "$MNT/show" # Samba 4.17 opens no file whose directory is gone (its bug 15544).
smb opened guest% "get $version/show/one one"
equal "a deleted file" "$(cat "$WORK/one")" episode
refute smb opened guest% "get $version/show/private private"
finds ACCESS_DENIED <"$WORK/said"
