#!/usr/bin/env bash
# What people may see and do through the web server, by HTTP. Every name outside their grants has "secret" in it, and no
# response may have that word. It holds after a folder is renamed or replaced, and after a restore from the mirror.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../grant_lib.sh"
need_root "the server acts as other users"

users=$WORK/users
get() { # get PATH [CURL ARGUMENT...]: as $who
    curl -sS --max-time "$PATIENCE_S" -b "$WORK/$who" "${@:2}" "$url$1" | tee -a "$WORK/responses"
}
status_of() { curl -sS --max-time "$PATIENCE_S" -b "$WORK/$who" -o "$WORK/body" -w '%{http_code}' "${@:2}" "$url$1"; }
responds() { # STATUS METHOD PATH...
    local path
    for path in "${@:3}"; do equal "$who: $2 $path" "$(status_of "$path" -X "$2" -H "Content-Length: 0")" "$1"; done
}
names() { get "$1" | jq -r '[.entries[].path] | sort | join(" ")'; }
upload() { get "/upload?path=$1" --data-binary "$2" | jq -r '.code // "\(.state) \(.path)"'; }
restore() { get "/api/restore?$1" -X POST | jq -r '.code // ([.changes[] | .error // .path] | sort | join(" "))'; }
add_person() {
    "$VSTACKFS" web-user add "$1" --role upload --web-users "$users" <<<'correct horse' >/dev/null
    printf 'unix %s %s\nperson %s\n' "$1" "$1" "$1" >>"$users"
}
sign_in() { who=$1 && equal "signing in" "$(status_of /sign-in -c "$WORK/$1" -d "{\"name\":\"$1\",\"password\":\"correct horse\"}")" 200; }
serve() {
    rm -f "$WORK/ready"
    "$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$users" >"$WORK/ready" &
    await "$PATIENCE_S" grep -qs 'ready on' "$WORK/ready"
    url=http://127.0.0.1:$(sed 's/.*://' "$WORK/ready")
}

# is_confined FOLDER: games may write FOLDER, and read Stock.
is_confined() {
    local own=$1 path
    who=games
    equal "the top" "$(get /api/list | jq -r '[.entries[] | "\(.access):\(.path)"] | join(" ")')" "write:$own read:Stock"
    equal "a cached search" "$(names "/api/search?q=secret&cached=1")" ""
    equal "search" "$(names "/api/search?q=mp4")" "$own/Raw/cut.mp4 $own/up.mp4 Stock/sea.mp4"
    equal "recent" "$(names /api/recent)" "$own/Raw/cut.mp4 $own/up.mp4 Stock/sea.mp4"
    get "/file?path=$own/Raw/cut.mp4" | cmp - "$film"
    get "/file?path=Stock/sea.mp4" | cmp - "$film"
    get "/archive?path=$own" | tar -t | finds -x "$own/Raw/cut.mp4"
    get "/view/info?path=Stock/sea.mp4" | finds duration_ms
    get "/view/related?path=Stock/sea.mp4" >/dev/null
    get "/api/list?path=$own&all=1" >/dev/null
    get /api/trash >/dev/null
    for path in secret-clients/secret-other/secret.mp4 secret.mp4 "$own/up.mp4" "$own/.absolute" "$own/.top/secret.mp4" \
        "$own/.control/trash" inbox; do
        responds 404 GET {/file,/api/film,/view/info,/archive}"?path=$path"
        equal "$path exists" "$(get "/api/exists?path=$path" | jq .exists)" false
    done
    responds 404 GET "/api/usage?path=secret-clients"
    responds 400 GET "/file?path=$own/../secret.mp4"
    responds 403 GET "/file?path=.vstack/status" "/api/list?path=.vstack/folders" "/api/list?path=.vstack/snapshots/change-1" \
        /api/{status,live,inbox,history,users,people,inode,settings,disks,devices} /metrics "/api/redundancy?path=$own"
    responds 403 POST /api/{users,people,empty-trash,release,scrub,"undo?since=1&path=$own"} \
        /api/{folder,delete}"?path="{new,Stock/sea.mp4,"$own"} "/api/link?path=Stock/sea.mp4" \
        "/api/move?path="{"Stock/sea.mp4&to=$own/a.mp4","$own/Raw&to=Stock/Raw","$own/Raw&to=Raw"}
    for path in new.txt Stock/new.txt Stock/New/new.txt secret-clients/new.txt inbox/new.txt "$own/.stock/new.txt"; do
        equal "an upload to $path" "$(status_of "/upload?path=$path" -d text)" 403
    done
    equal "an upload" "$(upload "$own/New/a.txt" one)" "stored $own/New/a.txt"
    equal "the same again" "$(upload "$own/New/a.txt" one)" "stored $own/New/a.txt"
    equal "other content" "$(upload "$own/New/a.txt" two)" "stored $own/New/a (2).txt"
    responds 200 POST "/api/move?path=$own/New/a%20(2).txt&to=$own/New/a.txt&replace=1" "/api/folder?path=$own/Made" \
        "/api/move?path=$own/New/a.txt&to=$own/Made/b.txt" "/api/delete?path=$own/Made"
    equal "restoring" "$(restore "path=$own/Made") $(get "/file?path=$own/Made/b.txt")" "$own/Made $own/Made/b.txt two"
    responds 200 POST "/api/delete?path=$own/"{Made,New}
    who="man"
    equal "the reader's top" "$(names /api/list) / $(names "/api/search?q=mp4") / $(names /api/trash)" "Stock / Stock/sea.mp4 / "
    responds 404 GET "/file?path=$own/Raw/cut.mp4"
    refute grep -a secret "$WORK/responses"
    who=games
}

vs_mount
share_with_group
film=$(make_video mp4 small) clients=$MNT/secret-clients
mkdir -p "$clients"/{Acme/Raw,secret-other} "$MNT/Stock" "$WORK/usb"
for name in "$clients"/{Acme/Raw/cut,secret-other/secret} "$MNT"/{secret,Stock/sea}; do install -m 666 "$film" "$name.mp4"; done
chmod 777 "$clients" "$clients/secret-other" "$MNT/Stock"
ln -s ../secret-other/secret.mp4 "$clients/Acme/up.mp4"
ln -s "$MNT/secret.mp4" "$clients/Acme/.absolute"
ln -s ../../../.. "$clients/Acme/.top"
ln -s ../.vstack "$clients/Acme/.control"
ln -s ../Stock "$clients/Acme/.stock"
echo text | tee "$clients"/{secret-other/secret-deleted,Acme/old}.txt "$MNT/Stock/gone.txt" >/dev/null
rm "$clients"/{secret-other/secret-deleted,Acme/old}.txt "$MNT/Stock/gone.txt"
grant secret-clients/Acme write:games
grant Stock read:games read:man
"$VSTACKFS" web-user add anna --role administer --web-users "$users" <<<'correct horse' >/dev/null
add_person games
add_person man
serve
sign_in anna
status_of "/api/search?q=secret" | finds 200 # The catalog of the library has all names now.
equal "changing a person as a user" "$(status_of /api/users -d '{"name":"man","role":"administer"}')" 400
sign_in man
sign_in games

equal "the trash" "$(names /api/trash)" Acme/old.txt
equal "restoring in a folder for reading" "$(restore path=Stock/gone.txt)" refused
is_confined Acme
equal "a new file" "$(upload Acme/Raw/note.txt text) $(stat -c '%U %G %a' "$clients/Acme/Raw/note.txt")" "stored Acme/Raw/note.txt games video 664"
chown root "$clients/Acme/Raw/note.txt"
chmod 600 "$clients/Acme/Raw/note.txt"
responds 403 GET "/file?path=Acme/Raw/note.txt"
rm "$clients/Acme/Raw/note.txt"

# ---- the trash and versions know only what happened in the folder ----

mkdir "$clients/secret-other/Job"
echo secret | tee "$clients"/secret-other/{Job/secret.txt,draft.txt} "$clients/Acme/secret-misfiled.txt" >/dev/null
rm "$clients/secret-other/Job/secret.txt"
echo first >"$clients/secret-other/draft.txt"
mv "$clients"/secret-other/{Job,draft.txt} "$clients/Acme"
echo second >"$clients/Acme/draft.txt"
mv "$clients/Acme/secret-misfiled.txt" "$clients/secret-other"
rm "$clients/secret-other/secret-misfiled.txt"
version=$(get "/api/trash?path=Acme/draft.txt" | jq -r '[.entries[].snapshot] | join(" ")')
equal "its one version" "$(get "/file?path=.vstack/snapshots/$version/Acme/draft.txt")" first
get "/api/list?path=.vstack/snapshots/$version/Acme" | finds draft.txt
responds 404 GET "/file?path=.vstack/snapshots/$version/"{secret.mp4,Acme/secret-misfiled.txt}
equal "restoring it" "$(restore path=Acme/draft.txt) $(cat "$clients/Acme/draft (2).txt")" "Acme/draft (2).txt first"
for path in Acme/{draft.txt,Job,Job/secret.txt,secret-misfiled.txt} secret-clients/secret-other; do responds 409 POST "/api/restore?path=$path"; done
equal "what a deletion keeps" "$(get "/api/deletion?path=Acme/draft.txt" | jq -c '[.files, .unkept_files, .days > 0]')" "[1,0,true]"
equal "the totals of the trash" "$(get /api/trash | jq -c '.trash | keys')" '["days"]'
rm -r "$clients"/Acme/{Job,draft*}

# ---- the folder is renamed, and another one takes its name ----

link=$(get "/api/link?path=Acme/Raw/cut.mp4" -X POST | jq -r .link)
stream=$(get "/api/stream-link?path=Stock/sea.mp4" -X POST | jq -r .link)
linked="/file?path=Acme/Raw/cut.mp4&${link#*\?}"
get /api/links | jq -r '.links[].user' | finds -x games
mv "$clients/Acme" "$MNT/Done"
mv "$clients/secret-other" "$clients/Acme"
rm "$clients/Acme/secret.mp4"
is_confined Done
equal "restoring what was deleted before" "$(restore path=Done/old.txt) $(cat "$MNT/Done/old.txt")" "Done/old.txt text"
rm "$MNT/Done/old.txt"
who=stranger responds 200 GET "$linked" "$stream"

# ---- a link or a player ends when its file leaves the grant ----

responds 200 GET "/file?path=Done/Raw/cut.mp4&view=v"
mv "$MNT/Done/Raw" "$clients"
responds 404 GET "/file?path=Done/Raw/cut.mp4&view=v"
who=stranger responds 404 GET "$linked"
mv "$clients/Raw" "$MNT/Done"
grant Stock write:games
responds 200 POST "/api/move?path="{"Done/Raw&to=Stock/Raw","Stock/Raw&to=Done/Raw"} # between two grants
grant Stock read:man
who=stranger responds 404 GET "$stream"
equal "after a revocation" "$(names /api/list) $(names "/api/search?q=sea&cached=1")" "Done "
grant Stock read:games read:man

# ---- a grant of the whole library ----

grant . write:man
who="man"
responds 200 POST "/api/delete?path=Library/Stock/sea.mp4"
equal "restoring below the top" "$(restore path=Library/Stock/sea.mp4)" Library/Stock/sea.mp4
responds 404 GET "/api/list?path=Library/"{inbox,.vstack}
grant .
who=games

# ---- a removed person, and a new one of that name ----

who=stranger responds 200 GET "$linked" "$stream"
truncate -s 1T "$MNT/Stock/endless"
endless=$(get "/api/stream-link?path=Stock/endless" -X POST | jq -r .link)
begin_download() { # WHO PATH: sets $download to a descriptor with the rest of it
    exec {download}< <(curl -s --max-time "$PATIENCE_S" -b "$WORK/$1" "$url$2" || echo $? >"$WORK/exit-$1-${2:1:4}")
    head -c 1 <&"$download" >/dev/null
}
downloads=()
for request in "games /file?path=Stock/endless" "games /archive?path=Stock" "stranger $endless"; do
    begin_download "${request% *}" "${request#* }"
    downloads+=("$download")
done
begin_download man "/file?path=Stock/endless"
sed -i '/^[a-z]* games\b/d' "$users"
for cut in "${downloads[@]}"; do cat <&"$cut" >/dev/null; done
equal "curl's exit codes: a partial transfer" "$(cat "$WORK"/exit-* | xargs)" '18 18 18'
equal "what another user still gets" "$(head -c 64M <&"$download" | wc -c)" $((64 * MIB))
exec {download}<&-
rm "$MNT/Stock/endless"
responds 401 GET /api/list "$linked" "$stream"
add_person games
responds 401 GET /api/list "$linked" "$stream"

# ---- a new library, from the mirror ----

vs mirror "$MNT" "$WORK/usb" >/dev/null
vs_umount
wait
DATA=$CASE_DIR/new
vs_mount
share_with_group
mkdir "$MNT/first" && rmdir "$MNT/first" # The folders get other inodes.
vs mirror --restore "$WORK/usb" "$MNT" >/dev/null
serve
sign_in man
sign_in games
is_confined Done
