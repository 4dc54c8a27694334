#!/usr/bin/env bash
# A share link belongs to one file. It follows a rename without revealing the new name, gives no more than its maker can
# read now, and ends with the file's content or with its maker's account.
. "$(dirname "$0")/../lib.sh"
need_root "it acts as other users"

ask() { curl -sS --noproxy '*' --max-time "$PATIENCE_S" "$url$1" "${@:2}"; }
status_of() { ask "$1" -o /dev/null -w '%{http_code}' "${@:2}"; }
user() { "$VSTACKFS" web-user "$@" --web-users "$WORK/users" >/dev/null; }
add_user() { # NAME ROLE; leaves the cookie in $WORK/NAME
    user add "$1" --role "$2" <<<'correct horse'
    ask /sign-in -f -o /dev/null -c "$WORK/$1" -d "{\"name\": \"$1\", \"password\": \"correct horse\"}"
}
share() { ask "/api/link?path=$1" -d '' -b "$WORK/anna" | jq -er '.link[2:]'; }
listed() { ask /api/links -b "$WORK/anna" | jq '.links | length'; }
subtitles() { printf '1\n00:00:01,000 --> 00:00:02,000\n%s\n' "$1" >"$MNT/$2"; }
serve() {
    rm -f "$WORK/ready"
    "$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" &
    await "$PATIENCE_S" grep -qs 'ready on' "$WORK/ready"
    url=http://$(sed 's/.* //' "$WORK/ready")
}
serves_clip() { # WHEN [CURL ARGUMENT...]
    ask "/file?path=Card/C1.mp4&$link" "${@:2}" | cmp - "$clip" || fail "$1: the link does not serve its file"
}
serves_nothing() { # WHEN STATUS
    local route
    for route in file?path=Card/C1.mp4 "file?path=Card/C1.mp4&view=v" stream/x?path=Card/C1.mp4 frame?path=Card/C1.mp4 \
        api/film?path=Card/C1.mp4 view/info?path=Card/C1.mp4 view/related?path=Card/C1.mp4 file?path=Card/C1.en.srt \
        view/subtitles?path=Card/C1.en.srt; do
        equal "$1: $route" "$(status_of "/$route&$link")" "$2"
    done
}

vs_mount
clip=$(make_video mp4 small)
mkdir "$MNT"/{Card,Client}
cp "$clip" "$MNT/Card/C1.mp4"
subtitles first Card/C1.en.srt
install -m 600 "$ROOT/tests/released/7602190b/web-users" "$WORK/users"
install -m 600 "$ROOT/tests/released/0dce9303/web-users.links" "$WORK/users.links" # signed with that file's key
user unix anna
serve
add_user anna administer
add_user ben watch

echo "== a link of version 1.2 does not say which file it means"
link=$(sed 's|.* /?||' "$WORK/users.links")
serves_nothing "an old link" 401
equal "listed links" "$(listed)" 0

echo "== it follows the file and its folder, while another file takes the name"
link=$(share Card/C1.mp4)
by_command=$("$VSTACKFS" web-link "$MNT/Card/C1.mp4" --web-users "$WORK/users" 2>/dev/null | cut -c 3-)
stream=$(ask "/api/stream-link?path=Card/C1.mp4" -d '' -b "$WORK/ben" | jq -er .link)
ask "/api/move?path=Card/C1.mp4&to=Client/Secret.mp4" -f -d '' -b "$WORK/anna" >/dev/null
echo next card >"$MNT/Card/C1.mp4"
subtitles second Card/C1.en.srt
serves_clip "after a rename"
mv "$MNT/Client" "$MNT/Secret"
touch "$MNT/Secret/Secret.mp4"
setfattr -n user.vstack.redundancy -v replicate:3 "$MNT/Secret/Secret.mp4"
is_recoded() { [ "$(vattr "$MNT/Secret/Secret.mp4" stored_as)" = replicate:3 ]; }
await "$PATIENCE_S" is_recoded
serves_clip "after a rename of its folder, and with another redundancy"
link=$by_command serves_clip "made by the command"
ask "$stream" | cmp - "$clip"
ask "$(ask "/api/stream-link?path=Card/C1.mp4&$link" -d '' | jq -er .link)" | cmp - "$clip"
ask "/view/subtitles?path=Card/C1.en.srt&$link" | finds first
equal "its subtitles" "$(ask "/view/related?path=Card/C1.mp4&$link" | jq -r '.subtitles[].path')" Card/C1.en.srt
for route in api/film view/related view/info; do
    ask "/$route?path=Card/C1.mp4&$link" -f >"$WORK/response"
    refute grep Secret "$WORK/response"
done
equal "its thumbnail" "$(status_of "/frame?path=Card/C1.mp4&$link")" 200
vs_umount
vs_mount
serve
serves_clip "after a restart"

echo "== it has its maker's present permissions, also for a user who is signed in"
chmod 700 "$MNT/Secret"
serves_clip "signed in" -b "$WORK/ben"
equal "a stream link to a private file" "$(status_of "$stream")" 404
serves_clip "in a private folder"
equal "a player" "$(status_of "/file?path=Card/C1.mp4&view=v&$link")" 200
user role anna watch
serves_nothing "its maker cannot reach it" 404
chmod 755 "$MNT/Secret"
equal "a player again" "$(status_of "/file?path=Card/C1.mp4&view=v&$link")" 200
chmod 600 "$MNT/Secret/Secret.mp4"
serves_nothing "its maker cannot read it" 404

echo "== it survives a new password, but not its maker's account"
add_user anna administer
serves_clip "after a new password"
equal "listed links" "$(listed)" 2
user remove anna
serves_nothing "without its maker" 401
add_user anna administer
serves_nothing "with another account of that name" 401
equal "listed links" "$(listed)" 1

echo "== it ends with the file, and with its content"
link=$by_command
equal "a player" "$(status_of "/file?path=Card/C1.mp4&view=v&$link")" 200
rm "$MNT/Secret/Secret.mp4"
serves_nothing "after its deletion" 404
ask "/file/end?view=v&$link" -d '' -f
link=$(share Card/C1.mp4)
equal "the next file" "$(ask "/file?path=Card/C1.mp4&$link")" "next card"
cp "$clip" "$MNT/Card/C1.mp4"
serves_nothing "after cp over it" 404
vs_umount
echo ok
