#!/usr/bin/env bash
# Photos are listed and found beside clips, and only artwork is hidden. Thumbnails are small and upright, in their colours.
# Earlier versions can be read only by those who may restore them.
. "$(dirname "$0")/../lib.sh"

vs_mount --web 127.0.0.1:0 --web-manage
url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")
get() { curl -sS --noproxy '*' "${url%/}$1" "${@:2}"; }
status_of() { get "$@" -o /dev/null -w '%{http_code}'; }

# picture FILE PIXEL_FORMAT [QUALITY]: 1200 by 800, red at the top left and blue elsewhere, with noise that makes it large.
picture() {
    ffmpeg -nostdin -v error -f lavfi -i color=blue:size=1200x800 -frames:v 1 -pix_fmt "$2" -q:v "${3:-2}" \
        -vf 'drawbox=0:0:600:400:red:fill,noise=alls=30:allf=u' "$MNT/$1"
    at_least "the size of $1" "$(stat -c %s "$MNT/$1")" 100000
}
# thumbnail_of FILE: its size, and whether each quarter is red, blue or grey.
thumbnail_of() {
    get "/frame?path=$1" -o "$WORK/thumbnail.jpg"
    at_most "the bytes of the thumbnail of $1" "$(stat -c %s "$WORK/thumbnail.jpg")" 60000
    ffprobe -v error -show_entries stream=width,height -of csv=p=0 "$WORK/thumbnail.jpg" | tr '\n' ' '
    ffmpeg -nostdin -v error -i "$WORK/thumbnail.jpg" -vf format=gbrp,scale=2:2:flags=area -f rawvideo -pix_fmt rgb24 - | od -An -tu1 -w3 -v |
        awk '{ printf "%s", ($1 > $3 + 100 ? "r" : $3 > $1 + 100 ? "b" : "g") }'
}
# with_orientation FROM TO N: insert the Exif tag with which phones turn a photo.
with_orientation() {
    { printf '\xff\xd8\xff\xe1\0\x22Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0%b\0\0\0\0\0\0' "\\x0$3" && tail -c +3 "$MNT/$1"; } >"$MNT/$2"
}

picture photo.jpg yuvj420p
equal "a JPEG" "$(thumbnail_of photo.jpg)" "480,320 rbbb"
for turn in 2:'480,320 brbb' 3:'480,320 bbbr' 6:'480,720 brbb' 8:'480,720 bbrb'; do
    with_orientation photo.jpg "turned${turn%:*}.jpg" "${turn%:*}"
    equal "orientation ${turn%:*}" "$(thumbnail_of "turned${turn%:*}.jpg")" "${turn#*:}"
done
for format in rgb24.png rgba64be.png pal8.png yuv420p.webp; do
    picture "$format" "${format%.*}" 100
    equal "$format" "$(thumbnail_of "$format")" "480,320 rbbb"
done
ffmpeg -nostdin -v error -i "$MNT/photo.jpg" -pix_fmt gray "$MNT/grey.png"
equal "grey.png" "$(thumbnail_of grey.png)" "480,320 gggg"
make_bytes "$MNT/broken.jpg" 200000
equal "a broken photo" "$(status_of /frame?path=broken.jpg)" 204

mkdir "$MNT/Birthday"
(cd "$MNT/Birthday" && touch IMG_1.jpg IMG_2.mp4 IMG_2{.jpg,-poster.png,.en.srt} IMG_2.0001.png IMG_20.jpg poster.jpg season01-banner.jpg .hidden.jpg)
equal "the listing" "$(get /api/list?path=Birthday | jq -r '"\([.entries[].name] | join(" ")) \(.hidden)"')" \
    "IMG_1.jpg IMG_2.0001.png IMG_2.mp4 IMG_20.jpg 6"
equal "the search" "$(get /api/search?q=IMG_1 | jq -r '.entries[].path')" Birthday/IMG_1.jpg

echo "== what a deletion would keep"
mkdir -p "$MNT/Birthday/scratch/deep"
touch "$MNT/Birthday/"{scratch/deep/a,download.part}
vs trash policy "$MNT/Birthday/scratch" off >/dev/null
deletion_of() { get "/api/deletion?path=$1" | jq -r '"\(.files) \(.unkept_files) \(.days)"'; }
equal "a folder" "$(deletion_of Birthday)" "12 2 365"
equal "a file" "$(deletion_of photo.jpg)" "1 0 365"
equal "a file below the policy off" "$(deletion_of Birthday/scratch/deep/a)" "1 1 0"

echo "== earlier versions"
cp "$MNT/photo.jpg" "$WORK/photo.jpg"
echo second >"$MNT/photo.jpg"
echo third >"$MNT/photo.jpg"
mapfile -t versions < <(get /api/trash?path=photo.jpg | jq -r '".vstack/snapshots/\(.entries[].snapshot)/photo.jpg"')
get "/file?path=${versions[0]}" | cmp - "$WORK/photo.jpg"
equal "the version between two changes of one second" "$(get "/file?path=${versions[1]}")" second
equal "a way out of the snapshots" "$(status_of /file?path=.vstack/snapshots/../status)" 403
equal "a change of a snapshot" "$(status_of "/api/restore?path=${versions[0]}" -X POST)" 403
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
equal "a version, for who does not manage" "$(url=http://$(sed 's/.* //' "$WORK/ready") status_of "/file?path=${versions[0]}")" 403

echo "== subtitles with incomplete times"
printf '1\n00:01,000 --> 00:03,000\nHello\n\n2\n00:00:04 --> 00:00:05\nagain\n' >"$MNT/short.srt"
printf '{25}{75}Hello\n' >"$MNT/frames.srt"
equal "the cues" "$(get /view/subtitles?path=short.srt | grep -A 1 -e '-->' | tr '\n' '|')" \
    "00:00:01.000 --> 00:00:03.000|Hello|--|00:00:04.000 --> 00:00:05.000|again|"
equal "an unknown format" "$(get /view/subtitles?path=frames.srt | jq -r .code)" format

echo "== a long refusal keeps its end"
for n in {1..20}; do cp "$WORK/photo.jpg" "$MNT/Birthday/A photo with a name of the usual length $n (2019).jpg"; done
rm "$DATA"/nodes/n[123]/store.id
await "$PATIENCE_S" status_is .state lost
equal "the refusal" "vstackfs: $(get '/api/node?action=remove&node=n1' -X POST | jq -r .error)" "$("$VSTACKFS" node remove n1 --mount "$MNT" 2>&1 || :)"
