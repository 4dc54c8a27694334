#!/usr/bin/env bash
# Stream links play in mpv and VLC without a cookie, and grant no more than their user has. The holder of a share link
# gets that video's subtitles, and learns of no other file.
. "$(dirname "$0")/../lib.sh"

ask() { curl -sS --noproxy '*' "$@"; }
status_of() { ask -o /dev/null -w '%{http_code}' "$url$1" "${@:2}"; }
user() { "$VSTACKFS" web-user "$@" --web-users "$WORK/users" >/dev/null; }
sign_in() { ask -f -o /dev/null -c "$WORK/$1" -d "{\"name\": \"$1\", \"password\": \"$2\"}" "$url/sign-in"; }
stream_link() { ask -X POST "$url/api/stream-link?$1" "${@:2}" | jq -er .link; }

vs_mount
sample=$(make_video mpg small)
cp "$sample" "$MNT/Caf"$'\xe9 1.mpg'
for name in a.mpg a.2.mpg b.mpg; do cp "$sample" "$MNT/$name"; done
for name in a.en.srt a.Director.srt a.2.srt b.srt; do printf '1\n00:00:01,000 --> 00:00:02,000\n%s\n' $name >"$MNT/$name"; done
user add anna --role administer <<<'correct horse'
user add bob <<<'battery staple'
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
url=http://$(sed 's/.* //' "$WORK/ready")
sign_in anna 'correct horse'
sign_in bob 'battery staple'

link=$(stream_link 'path=Caf%E9%201.mpg' -b "$WORK/bob")
ask -f -o "$WORK/got" "$url$link"
same "$sample" "$WORK/got"
equal "a range" "$(status_of "$link" -r 10-19)" 206
printf '#EXTM3U\n#EXTINF:-1,Café 1\n%s\n' "$url$link" >"$WORK/list.m3u"
env -u http_proxy mpv --no-config --really-quiet --load-scripts=no --ytdl=no --no-audio --start=2 --frames=1 --vo=image \
    --vo-image-outdir="$WORK/mpv" "$WORK/list.m3u"
[ -s "$WORK/mpv/00000001.jpg" ] || fail "mpv shows no picture from the playlist"
# VLC refuses to run as root, and other users may not reach $WORK, so it uses standard input and output.
vlc=(env -u http_proxy HOME=/nonexistent timeout "$PATIENCE_S" cvlc --no-repeat --play-and-exit
    --sout '#std{access=file,mux=ts,dst=-}' - vlc://quit)
[ "$(id -u)" != 0 ] || vlc=(as_nobody "${vlc[@]}")
"${vlc[@]}" <"$WORK/list.m3u" 2>"$WORK/vlc.log" | wc -c >"$WORK/vlc.bytes"
at_least "bytes that VLC has played from the playlist" "$(cat "$WORK/vlc.bytes")" 10000

link=$(stream_link path=a.mpg -b "$WORK/bob")
proof=${link#*&}
equal "a stranger makes a link" "$(status_of '/api/stream-link?path=a.mpg' -X POST)" 401
equal "another site makes a link" "$(status_of '/api/stream-link?path=a.mpg' -X POST -b "$WORK/bob" -H 'Origin: http://other.test')" 403
for target in '/stream/a.mpg?path=a.mpg' "/stream/a.mpg?path=b.mpg&$proof" "${link/bob/anna}" "${link%&user=*}" \
    "${link/link=/link=1}" "/api/list?$proof" "/file?path=a.mpg&film=a.mpg&$proof" "/view/open?path=a.mpg&$proof"; do
    equal "$target" "$(status_of "$target")" 401
done
equal "a stream link renews itself" "$(status_of "/api/stream-link?path=a.mpg&film=a.mpg&$proof" -X POST)" 401
equal "the link" "$(status_of "$link")" 200
user add bob <<<'another password'
equal "after a change of password" "$(status_of "$link")" 401
sign_in bob 'another password'
link=$(stream_link path=a.mpg -b "$WORK/bob")
user remove bob
equal "after its user was removed" "$(status_of "$link")" 401

related() { ask "$url/view/related?path=a.mpg$1" "${@:2}" | jq -r '[.subtitles[].path, .next.path // "-"] | join(" ")'; }
share=$(ask -X POST -b "$WORK/anna" "$url/api/link?path=a.mpg&valid=1h" | jq -er '.link[2:]')
equal "for a user" "$(related '' -b "$WORK/anna")" "a.Director.srt a.en.srt b.mpg"
equal "for a share link" "$(related "&$share")" "a.en.srt -"
ask -f "$url/view/subtitles?path=a.en.srt&$share" | finds '^00:00:01.000 --> 00:00:02.000$'
for name in a.2.srt a.Director.srt b.srt; do
    equal "$name by a share link" "$(status_of "/view/subtitles?path=$name&$share")" 401
done
shared=$(stream_link "path=a.mpg&$share")
equal "a share link's stream link expires with it" "${shared#*&}" "${share#*&}"
equal "and works" "$(status_of "$shared")" 200
equal "but not for another video" "$(status_of "/api/stream-link?path=b.mpg&$share" -X POST)" 401

subtitles() { status_of "/view/subtitles?$1" -b "$WORK/anna"; }
truncate -s 9M "$MNT/huge.srt"
: >"$MNT/empty.srt"
equal "a huge file" "$(subtitles path=huge.srt)" 413
equal "an empty file" "$(subtitles path=empty.srt)" 200
equal "a long range" "$(subtitles 'path=a.mpg&track=0&to=601')" 400
equal "a track of another type" "$(subtitles 'path=a.mpg&track=0')" 500

link=$(stream_link path=a.mpg -b "$WORK/anna")
"$VSTACKFS" web-link --end-all --web-users "$WORK/users"
equal "after --end-all" "$(status_of "$link") $(status_of "$shared")" "401 401"
