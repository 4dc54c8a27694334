#!/usr/bin/env bash
# The web interface gives nobody more than the mount would: local users without sign-in, web users who are tied to
# Unix users or are guests, the holders of their links, and the visitors of a server that is not root.
. "$(dirname "$0")/../lib.sh"
[ "$(id -u)" -eq 0 ] || skip "needs root, to act as other users"
command -v setfacl >/dev/null || skip "there is no setfacl"

# Accounts that every Debian system has.
as() { setpriv --reuid "$1" --regid "$(id -g "$1")" --init-groups -- "${@:2}"; }
get() { # get PATH [CURL ARGUMENT...]: as the local user $who, with the cookie in $cookie
    as "$who" curl -sS --max-time "$PATIENCE_S" -H "Cookie: $cookie" "${@:2}" "$url$1"
}
status_of() { get "$1" -o /dev/null -w '%{http_code}' "${@:2}"; }
names() { get "$1" | jq -r '[.entries[].path] | sort | join(" ")'; }
sign_in() { cookie=$(get /sign-in -D - -o /dev/null -d "{\"name\":\"$1\",\"password\":\"correct horse\"}" | sed -n 's/^Set-Cookie: \([^;]*\).*/\1/p'); }
serve() { # serve USER ARGUMENT...: sets $url
    rm -f "$WORK/ready"
    setpriv --reuid "$1" --regid "$(id -g "$1")" --clear-groups --pdeathsig KILL -- \
        "$WORK/vstackfs" web "$MNT" --listen 127.0.0.1:0 "${@:2}" >"$WORK/ready" &
    await "$PATIENCE_S" grep -qs 'ready on' "$WORK/ready"
    url=http://127.0.0.1:$(sed 's/.*://' "$WORK/ready")
}
reads_nothing_private() {
    local path
    for path in "/file?path=private.mp4" "/file?path=private.mp4&view=v" "/stream/x?path=private.mp4" \
        "/view/info?path=private.mp4" "/view/open?path=private.mp4&player=v" "/view/subtitles?path=private.srt" \
        "/view/subtitles?path=private.mp4&track=1" "/api/list?path=Closed" "/api/film?path=Closed/secret.mp4" \
        "/file?path=Closed/secret.mp4" "/file?path=shortcut.mp4" "/frame?path=Closed/secret.mp4" \
        "/view/related?path=Closed/secret.mp4" "/file?path=Closed/missing.mp4" \
        "/archive?path=Closed" "/archive?path=" "/api/usage?path=Closed"; do
        equal "$1: $path" "$(status_of "$path")" 403
    done
    equal "$1: a poster" "$(status_of "/frame?path=private.mp4")" 204
    equal "$1: the poster of a folder" "$(status_of "/frame?path=Closed")" 204
    equal "$1: search" "$(names "/api/search?q=secret")" "Open/no-secret.mp4"
    equal "$1: recent" "$(names /api/recent)" "Kids Open/no-secret.mp4 private.mp4 shortcut.mp4"
    equal "$1: facts" "$(get "/api/film?path=private.mp4" | jq '.entries[0].duration_ms')" null
    get "/file?path=Open/no-secret.mp4" | cmp - "$film"
}

follows_acls() {
    get "/file?path=Acl/granted.txt" | finds text
    equal "$1: an ACL that denies" "$(status_of "/file?path=Acl/denied.txt")" 403
    equal "$1: a folder whose ACL denies" "$(status_of "/api/list?path=Acl/Denied") $(names "/api/search?q=inside")" "403 "
}
set_acls() {
    mkdir -p "$MNT/Acl/Denied"
    echo text | tee "$MNT"/Acl/{granted,denied,Denied/inside}.txt >/dev/null
    chmod 600 "$MNT/Acl/granted.txt"
    setfacl -m u:games:r,u:man:r "$MNT/Acl/granted.txt"
    setfacl -m u:games:- "$MNT/Acl/denied.txt" "$MNT/Acl/Denied"
    setfacl -m u:games:rwx,d:u:man:rw "$MNT/Acl"
}

chmod 755 "$CASE_DIR"
cp "$VSTACKFS" "$WORK/vstackfs"
vs_mount
as games ls "$MNT" >/dev/null || skip "other users cannot reach $MNT"
film=$(make_video mp4 small) cookie=
mkdir -p "$MNT"/{Closed,Open,Shared,Unlisted/Inner}
for name in private Closed/secret Open/no-secret Unlisted/Inner/secret; do install -m 644 "$film" "$MNT/$name.mp4"; done
printf '1\n00:00:01,000 --> 00:00:02,000\nprivate\n' >"$MNT/private.srt"
echo private >"$MNT/private.jpg"
echo private >"$MNT/Closed/deleted.txt"
deleted_s=$(date +%s)
rm "$MNT/Closed/deleted.txt"
ln -s Closed/secret.mp4 "$MNT/shortcut.mp4"
ln -s Shared "$MNT/Kids"
chown man "$MNT"/private.* "$MNT/Closed"
chmod 600 "$MNT"/private.*
chmod 700 "$MNT/Closed"
chmod 711 "$MNT/Unlisted"
chgrp games "$MNT/Shared" "$MNT/inbox"
chmod 2775 "$MNT/Shared" "$MNT/inbox"

# ---- without sign-in -------------------------------------------------------------------------------

serve root --web-manage
who="man"
get "/file?path=private.mp4&view=v" | cmp - "$film" # The server keeps it open for this player.
equal "the owner's search" "$(names "/api/search?q=secret")" "Closed/secret.mp4 Open/no-secret.mp4"
equal "the owner's trash" "$(get /api/trash | jq -r '.entries[].path')" Closed/deleted.txt
equal "an upload without access to the inbox" "$(status_of "/upload?path=Closed/a.txt" -d text)" 403
who=games
reads_nothing_private "a local user"
equal "another user's trash" "$(get /api/trash | jq '.entries | length')" 0
get "/api/restore?path=Closed/deleted.txt" -d '' >/dev/null
get "/api/undo?path=Closed&since=$deleted_s" -d '' >/dev/null
get /api/empty-trash -d '' | finds '"error"'
refute test -e "$MNT/Closed/deleted.txt"
exists "$MNT/Closed/secret.mp4"
for path in "/upload?path=Closed/a.txt&size=1" "/upload?path=Open/a.txt&size=1" "/api/folder?path=Open/New" \
    "/api/delete?path=Open" "/api/move?path=private.mp4&to=Shared/mine.mp4" \
    "/api/redundancy?path=Open&scheme=replicate:3" "/api/drain?node=n1" /api/scrub /api/drill \
    /api/check "/api/node?action=remove&node=n1"; do
    equal "a local user: $path" "$(status_of "$path" -d '')" 403
done
id=$(get "/upload?path=Shared/b.txt&size=9" -d '' | jq -r .id)
equal "another user's upload" "$(who="man" status_of "/upload/$id?offset=0" -d text)" 404
equal "one's own upload" "$(status_of "/upload/$id" -X DELETE)" 204

set_acls
follows_acls "a local user"
equal "an upload that an ACL allows" "$(get "/upload?path=Acl/new.txt" -d text | jq -r .path)" Acl/new.txt
as man test -w "$MNT/Acl/new.txt" || fail "the upload lacks the default ACL: $(getfacl -p "$MNT/Acl/new.txt")"
rm -r "$MNT/Acl"

# The uploader is not in the group of these private folders: one is theirs, and an ACL admits them to the other.
install -d -m 2750 -o games -g man "$MNT/Own"
install -d -m 2770 -o root -g man "$MNT/Granted"
setfacl -m u:games:rwx "$MNT/Granted"
for folder in Own Granted; do
    equal "an upload to $folder" "$(get "/upload?path=$folder/Sub/a.txt" -d text | jq -r .path)" $folder/Sub/a.txt
    equal "its group reads it" "$(as man cat "$MNT/$folder/Sub/a.txt")" text
    refute setpriv --reuid "$NOBODY" --regid games --clear-groups ls "$MNT/inbox/$folder"
    rm -r "${MNT:?}/$folder"
done

# ---- a web user who is tied to a Unix user ---------------------------------------------------------

users=$WORK/users who=root
"$VSTACKFS" web-user add anna --role administer --unix-user man --web-users "$users" <<<'correct horse'
vs_refused "no Unix user 'no-such-user'" web-user unix anna no-such-user --web-users "$users"
"$VSTACKFS" web-user unix anna games --web-users "$users"
"$VSTACKFS" web-user add anna --web-users "$users" <<<'correct horse'
equal "a new password keeps the tie" "$("$VSTACKFS" web-user list --json --web-users "$users" | jq -r '.[0].unix_user')" games
serve root --web-users "$users"
sign_in anna
reads_nothing_private "a tied user"
equal "a tied administrator unties herself" "$(status_of /api/users -d '{"name":"x","password":"correct horse"}')" 403
equal "an upload through a symbolic link" "$(get "/upload?path=Kids/New/a.txt" -d text | jq -r .path)" Shared/New/a.txt
get "/api/folder?path=Shared/Made" -d '' >/dev/null
equal "what the group may change" "$(cd "$MNT/Shared" && stat -c '%U:%G %A' New/a.txt New Made | xargs)" \
    "games:games -rw-rw-r-- games:games drwxrwsr-x games:games drwxrwsr-x"
equal "an upload to a folder that is not shared" "$(get "/upload?path=top.txt" -d text | jq -r .path) $(stat -c %a "$MNT/top.txt")" "top.txt 644"

equal "a link to a private file" "$(status_of "/api/link?path=private.mp4" -d '')" 403
equal "a stream link to a private file" "$(status_of "/api/stream-link?path=private.mp4" -d '')" 403
link=$(get "/api/link?path=Shared/New/a.txt" -d '' | jq -r .link)
link=${link#*\?} cookie=
equal "a link" "$(get "/file?path=Shared/New/a.txt&$link")" text
equal "its stream link" "$(get "$(get "/api/stream-link?path=Shared/New/a.txt&$link" -d '' | jq -r .link)")" text
equal "a link without its user" "$(status_of "/file?path=Shared/New/a.txt&${link%&by=*}")" 401
ln -sf ../../private.mp4 "$MNT/Shared/New/a.txt"
equal "a link whose file now leads to a private one" "$(status_of "/file?path=Shared/New/a.txt&$link")" 404

# ---- a web user who is neither tied nor an administrator -------------------------------------------

is_guest() { # The library has the group root.
    reads_nothing_private "$1"
    install -m 640 -o man -g root "$film" "$MNT/Open/root.mp4"
    install -m 640 -o man -g games "$film" "$MNT/Open/group.mp4"
    equal "$1: the groups" "$(status_of "/file?path=Open/root.mp4") $(status_of "/file?path=Open/group.mp4")" "403 403"
    equal "$1: an upload without the group" "$(status_of "/upload?path=g.txt" -d text) $(status_of "/api/folder?path=Shared/G" -d '')" "403 403"
    chgrp games "$MNT"
    equal "$1: the library's group" "$(status_of "/file?path=Open/group.mp4&view=g") $(status_of "/view/info?path=Open/group.mp4")" "200 200"
    chmod 600 "$MNT/Open/group.mp4"
    equal "$1: a player after chmod" "$(status_of "/file?path=Open/group.mp4&view=g")" 403
    get "/file/end?view=g" -d ''
    for name in 1 2; do
        equal "$1: an upload" "$(get "/upload?path=Shared/G/$name.txt" -d text | jq -r .path)" "Shared/G/$name.txt"
    done
    equal "$1: its owner" "$(stat -c %U:%G "$MNT/Shared/G/2.txt")" "$2"
    equal "$1: changes elsewhere" "$(status_of "/upload?path=Open/g.txt" -d text) $(status_of "/api/folder?path=Open/G" -d '')" "403 403"
    for path in /api/status /api/live /api/inbox /api/trash "/file?path=.vstack/snapshots/now/private.mp4"; do
        equal "$1: $path" "$(status_of "$path")" 403
    done
    chgrp root "$MNT"
    rm -r "$MNT/Shared/G" "$MNT"/Open/{root,group}.mp4
    [ ! -d "$MNT/inbox/Shared" ] || rm -r "$MNT/inbox/Shared"
}

rm -r "$MNT/Shared/New"
mv "$MNT/top.txt" "$MNT/.top.txt"
"$VSTACKFS" web-user add ben --role upload --web-users "$users" <<<'correct horse'
vs_refused "only an administrator can act as root" web-user unix ben root --web-users "$users"
sign_in ben
is_guest "a guest" nobody:games
"$VSTACKFS" web-user role ben administer --web-users "$users"
"$VSTACKFS" web-user unix ben root --web-users "$users"
equal "an administrator" "$(status_of "/file?path=private.mp4")" 200
"$VSTACKFS" web-user role ben upload --web-users "$users"
equal "a former administrator" "$(status_of "/file?path=private.mp4")" 403
install -D -m 600 -o man "$users" "$WORK/of-man/users"

mkdir -m 700 "$MNT/Swap"
touch "$MNT/Swap/confidential.txt"
equal "a search" "$(names "/api/search?q=confidential")" ""
rm "$MNT/Swap/confidential.txt"
chmod 755 "$MNT/Swap"
equal "a stale index" "$(names "/api/search?q=confidential&cached=1")" ""
mv "$MNT/.top.txt" "$MNT/top.txt"
cookie=

# ---- the released format of a tie ------------------------------------------------------------------

install -m 600 "$ROOT/tests/released/7602190b/web-users" "$users"
sign_in anna
equal "the released user's files" "$(status_of "/file?path=top.txt") $(status_of "/file?path=private.mp4")" "200 403"
cookie=

# ---- a server that cannot change its user ----------------------------------------------------------

rm "$MNT/top.txt"
serve man --web-manage
who="man"
get "/file?path=private.mp4&view=v" | cmp - "$film"
who=games
reads_nothing_private "a visitor of an unprivileged server"
set_acls
follows_acls "a visitor of an unprivileged server"
equal "a visitor's change" "$(status_of "/api/delete?path=Closed/secret.mp4" -d '') $(status_of "/upload?path=a.txt" -d text)" "403 403"
equal "a visitor's reports" "$(status_of /api/status) $(status_of /api/live) $(status_of /api/inbox) $(get /api/me | jq .read_only)" "403 403 403 true"
equal "a visitor's snapshot" "$(status_of "/file?path=.vstack/snapshots/now/Open/no-secret.mp4")" 403
get "/file/end?view=v" -d ""

rm -r "$MNT/Acl"
chown man "$MNT"/{Open,Shared,inbox} "$WORK/of-man"
serve man --web-users "$WORK/of-man/users"
sign_in ben
is_guest "a guest of an unprivileged server" man:games
vs_umount
echo "ok"
