#!/usr/bin/env bash
# The web page's server without a browser: what a mount adds to its answers, who is refused, and that it
# begins and ends with the mount, however that ends.
. "$(dirname "$0")/../lib.sh"

get() { # get PATH [CURL ARGUMENT...]
    curl -sS --max-time "$PATIENCE_S" "${@:2}" "$url$1"
}
status_of() {
    get "$1" -o /dev/null -w '%{http_code}' "${@:2}"
}
page_pids() { # processes that serve a page of this mount
    local words pid
    for pid in /proc/[0-9]*; do
        mapfile -d '' words 2>/dev/null <"$pid/cmdline" || continue
        ! grep -qsx vstackfs-helper "$pid/comm" || continue
        if has_word --page "${words[@]}" && has_word "$MNT" "${words[@]}"; then echo "${pid#/proc/}"; fi
    done
}
no_page() {
    ! pgrep -f -- "$MNT.*--page|--page.*$MNT" # nor its helper
}
listens() {
    curl -sS --max-time "$PATIENCE_S" -o /dev/null "$url/"
}

vs_mount --web 127.0.0.1:0
url=$(sed -n 's|.*the web page is at \(http://[^/]*\)/$|\1|p' "$CASE_DIR/vstackfs.out")
film=$(make_video mp4 small)
cp "$film" "$MNT/film.mp4"
make_bytes "$WORK/big" $((6 * MIB))
cp "$WORK/big" "$MNT/big"

# ---- answers ---------------------------------------------------------------------------------------

# A browser sends the cookies of every service on the same host.
equal "one large cookie" "$(status_of / -H "Cookie: a=$(printf '%016384d' 0)")" 200
equal "many cookies" "$(status_of "/file?path=big" -H "Cookie: $(printf 'c%03d=%0100d; ' {1..304})")" 200

film_facts() {
    get "/api/list?path=" | jq -e '.entries[] | select(.name == "film.mp4") | .kind == "film" and .state == "stored"
        and .redundancy == "rs:3+2" and .views == 0 and (.duration_ms >= 3900 and .duration_ms <= 4200)'
}
await "$PATIENCE_S" film_facts # the duration is known a moment after the copy
get "/file?path=big" -o "$WORK/whole"
same "$WORK/big" "$WORK/whole"
get "/file?path=big" -r 1000000-1999999 | cmp - <(head -c 2000000 "$WORK/big" | tail -c 1000000)
equal "most bytes of a player's range" "$(get "/file?path=big&view=x" -r 0- | wc -c)" "$MIB"
head -c 1000 "$WORK/big" >"$WORK/resumed"
get "/file?path=big" -C - -o "$WORK/resumed"
same "$WORK/big" "$WORK/resumed"
truncate -s 1000 "$WORK/resumed"
wget -q --no-proxy -c -O "$WORK/resumed" "$url/file?path=big"
same "$WORK/big" "$WORK/resumed"
ffmpeg -nostdin -v error -f data -i "$url/file?path=big" -map 0 -c copy -f data "$WORK/by-ffmpeg"
same "$WORK/big" "$WORK/by-ffmpeg"
equal "state" "$(get /api/status | jq -r .state)" ok
equal "inbox" "$(get /api/inbox | jq -r '.files | length')" 0
get /metrics | finds '^vstack' || fail "no figures in /metrics"

# A film without a picture beside it: one of its own pictures.
get "/frame?path=film.mp4" -o "$WORK/frame.jpg"
equal "picture" "$(ffprobe -v error -show_entries stream=codec_name,width,height -of csv=p=0 "$WORK/frame.jpg")" mjpeg,480,270
equal "picture of a file that is no film" "$(status_of "/frame?path=big")" 204

printf '1\r00:00:01,000 --> 00:00:02,000\rone\r\r2\r00:00:03,000 --> 00:00:04,000\rtwo\r' >"$MNT/film.srt"
equal "cues with CR line ends" "$(get "/view/subtitles?path=film.srt" | grep -c -e '-->')" 2

# A folder shows a picture of its content, and can be downloaded.
long=$(printf 'long%.0s' {1..40})
mkdir -p "$MNT/Top/Folder/$long/Empty"
cp "$film" "$MNT/Top/Folder/$long/é.mp4"
touch "$MNT/Top/Folder/.empty"
echo text >"$MNT/Top/Folder/poster.txt"
ln -s "$long/é.mp4" "$MNT/Top/Folder/link"
equal "picture of a folder" "$(status_of "/frame?path=Top")" 200
get "/archive?path=Top/Folder" | tar -x -C "$WORK"
diff -r --no-dereference "$MNT/Top/Folder" "$WORK/Folder"
equal "usage" "$(get "/api/usage?path=Top" | jq -c '[.files, .bytes]')" "[4,$(($(stat -c %s "$film") + 5))]"

# ---- refusals --------------------------------------------------------------------------------------

equal "a command file" "$(status_of "/file?path=.vstack/control")" 403
equal "a path that leaves the folder" "$(status_of "/file?path=..%2F..%2Fetc%2Fpasswd")" 400
ln -s /etc/passwd "$MNT/link"
equal "a link that leaves the folder" "$(status_of "/file?path=link")" 404
equal "another host name" "$(status_of / -H 'Host: evil.example')" 421
equal "another site" "$(status_of /file/end?view=x -X POST -H 'Origin: http://evil.example')" 403
vs_refused "can be reached by other machines" web "$MNT" --listen 0.0.0.0:0
vs_refused "cannot listen on .*in use" web "$MNT" --listen "${url#http://}"
vs_refused "is not mounted|no V-Stack mount|not a V-Stack mount" web "$WORK" --listen 127.0.0.1:0

# ---- people ----------------------------------------------------------------------------------------

# Where other machines can reach the page it knows its users, and no one else.
users=$WORK/users open_url=$url
"$VSTACKFS" web "$MNT" --listen 0.0.0.0:0 --insecure-lan --web-users "$users" >"$WORK/ready" 2>"$WORK/said" &
page=$!
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
url=http://127.0.0.1:$(sed 's/.*://' "$WORK/ready")
finds 'vstackfs web-user add NAME' "$WORK/said" || fail "without users it says: $(cat "$WORK/said")"
sign_in() { # sign_in NAME PASSWORD: the status; the cookie is in $WORK/NAME
    get /sign-in -o /dev/null -w '%{http_code}' -c "$WORK/$1" -d "{\"name\":\"$1\",\"password\":\"$2\"}"
}
equal "without users" "$(sign_in anna 'correct horse')" 503
"$VSTACKFS" web-user add anna --role administer --web-users "$users" <<<'correct horse'
"$VSTACKFS" web-user add bob --web-users "$users" <<<'battery staple'
for path in /api/list /api/live /api/inbox /metrics "/file?path=big" "/frame?path=big" "/view/info?path=film.mp4" /api/me; do
    equal "$path for strangers" "$(status_of "$path")" 401
done
equal "an upload of a stranger" "$(status_of "/upload?path=a.srt" -d text)" 401
equal "a wrong password" "$(sign_in bob 'correct horse')" 401
equal "the right ones" "$(sign_in anna 'correct horse') $(sign_in bob 'battery staple')" "200 200"
get "/file?path=big" -b "$WORK/bob" | cmp - "$WORK/big"
equal "an upload of who watches" "$(status_of "/upload?path=a.srt" -b "$WORK/bob" -d text)" 403
equal "an upload of who may" "$(status_of "/upload?path=a.srt" -b "$WORK/anna" -d text)" 200
equal "a change that another site asks for" "$(status_of "/upload?path=b.srt" -b "$WORK/anna" -d text \
    -H 'Sec-Fetch-Site: cross-site')" 403

link=$("$VSTACKFS" web-link "$MNT/film.mp4" --valid 1h --at "$url" --web-users "$users")
get "/file?path=film.mp4&${link#*\?}" | cmp - "$film"
equal "another film by this link" "$(status_of "/file?path=big&${link#*\?}")" 401
"$VSTACKFS" web-link --end-all --web-users "$users"
equal "a link that was ended" "$(status_of "/file?path=film.mp4&${link#*\?}")" 401
"$VSTACKFS" web-user remove bob --web-users "$users"
equal "who was removed" "$(status_of /api/list -b "$WORK/bob")" 401
equal "who signs out" "$(status_of /sign-out -b "$WORK/anna" -X POST) $(status_of /api/list -b "$WORK/anna")" "204 401"
kill $page
await "$PATIENCE_S" process_gone $page
url=$open_url

# ---- its end ---------------------------------------------------------------------------------------

# An unmount does not wait for what the page sends, and the port is free afterwards.
mkfifo "$WORK/slow" # who gets the film does not read on
get "/file?path=big" >"$WORK/slow" 2>>"$CASE_DIR/said" &
download=$!
exec {slow}<"$WORK/slow"
equal "a first byte" "$(head -c 1 <&"$slow" | wc -c)" 1
if [ "$(id -u)" -ne 0 ]; then
    cat <&"$slow" >"$WORK/whole"
    wait $download
fi
vs_umount
no_page || fail "the page outlives its mount: $(page_pids)"
exec {slow}<&-
wait $download || :

vs_mount --web "${url#http://}"
listens || fail "no page at $url"
vs_kill9
await "$PATIENCE_S" no_page

# An address that is taken is told at once, and nothing is mounted.
vs_mount
ln -s "$MNT" "$WORK/link"
"$VSTACKFS" web "$WORK/link" --listen "${url#http://}" >"$WORK/said" 2>&1 &
page=$!
await "$PATIENCE_S" grep -q "ready on ${url#http://}" "$WORK/said"
mkdir "$WORK/mnt"
vs --web "${url#http://}" --data "$WORK/data" "$WORK/mnt" | finds "without its web page: --web: cannot listen on .*in use"
vs umount "$WORK/mnt"
equal "state" "$(get /api/status | jq -r .state)" ok

# A page that was started by hand ends with the mount, too.
vs_umount
await "$PATIENCE_S" process_gone $page
echo "ok"
