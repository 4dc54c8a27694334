#!/usr/bin/env bash
# A camera's pictures are listed beside their clips, and HEIC is converted. Thumbnails come from the server's cache, without a
# parser or a disk, for whoever may read the file, until it changes.
. "$(dirname "$0")/../lib.sh"
need_root "it acts as another user"
command -v heif-enc >/dev/null || skip "heif-enc is missing (package libheif-examples)"

chmod 755 "$CASE_DIR"
ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=1200x800 -vf noise=alls=40 -frames:v 1 -q:v 2 "$WORK/photo.jpg"
ffmpeg -nostdin -v error -i "$WORK/photo.jpg" -vf transpose -q:v 2 "$WORK/upright.jpg"
heif-enc -q 80 -p preset=ultrafast -o "$WORK/photo.heic" "$WORK/photo.jpg"
vs_mount --web 127.0.0.1:0
url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")
get() { setpriv --reuid "${viewer:-0}" curl -sS --noproxy '*' "${url%/}$1" "${@:2}"; }
status_of() { get "$1" -o /dev/null -w '%{http_code}'; }
size_of() { get "/frame?path=$1" | ffprobe -v error -show_entries stream=width,height -of csv=p=0 -; }

mkdir "$MNT/Phone"
photos=(IMG_0001.JPG IMG_0002.HEIC img_0003.jpg img_0003-1.jpg PXL_20260301_143000.jpg Beach.jpeg Landscape.JPG)
artwork=(IMG_0001-poster.jpg IMG_0001.THM 'Film (2019).jpg' poster.jpg)
(cd "$MNT/Phone" && touch "${photos[@]}" "${artwork[@]}" IMG_000{1,2}.MOV Beach.mov {img_0003,PXL_20260301_143000,'Film (2019)'}.mp4)
equal "the listed images" "$(get /api/list?path=Phone | jq -r '.entries[].name' | grep -viE '\.(mov|mp4)$' | sort)" "$(printf '%s\n' "${photos[@]}" | sort)"
equal "the search" "$(get /api/search?q=IMG_0001 | jq -r '.entries[].name' | xargs)" 'IMG_0001.JPG IMG_0001.MOV'

echo "== HEIC"
cp "$WORK"/photo.{jpg,heic} "$MNT"
head -c 70000 "$WORK/photo.heic" >"$MNT/broken.heic"
equal "the thumbnail" "$(size_of photo.heic)" 480,320
get '/frame?path=photo.heic&large=1' >"$WORK/large.jpg"
psnr=$(ffmpeg -nostdin -i "$WORK/large.jpg" -i "$WORK/photo.jpg" -lavfi psnr -f null - 2>&1 | sed -n 's/.* average:\([0-9]*\).*/\1/p')
at_least "the likeness of the large picture, in dB" "$psnr" 22
equal "a broken one" "$(status_of /frame?path=broken.heic)" 204

echo "== a libheif that is too old or missing is named, with the remedy"
python3 "$ROOT/tests/e2e/heic_of_ios18.py" "$WORK/ios18.heic"
cp "$WORK/ios18.heic" "$MNT"
photos_finding() { reported "$@" doctor --json "$MNT" | jq -r '.findings[] | select(.check == "photos").what'; }
equal "a broken one, large" "$(status_of '/frame?path=broken.heic&large=1')" 204
if pkg-config --atleast-version=1.18 libheif; then
    equal "the finding" "$(photos_finding "$VSTACKFS")" "the web page can show HEIC photos"
else
    get '/frame?path=ios18.heic&large=1' | finds 'iOS 18.*bookworm-backports'
    photos_finding "$VSTACKFS" | finds 'iOS 18.*bookworm-backports'
fi
# shellcheck disable=SC2016  # expanded by the inner shell
without_libheif=(unshare --mount sh -c 'mount --bind /dev/null "$1" && shift && exec "$@"' - "$(realpath "$(gcc -print-file-name=libheif.so)")")
photos_finding "${without_libheif[@]}" "$VSTACKFS" | finds 'install libheif1$'
"${without_libheif[@]}" "$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 >"$WORK/ready" &
server=$!
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
url=http://$(sed 's/.* //' "$WORK/ready") get '/frame?path=photo.heic&large=1' | finds 'the server lacks'
kill $server
wait $server || :

echo "== the cache follows permissions and changes"
equal "for another user" "$(viewer=65534 status_of /frame?path=photo.heic)" 200
chmod 600 "$MNT/photo.jpg"
equal "a private photo" "$(size_of photo.jpg)" 480,320
equal "for another user" "$(viewer=65534 status_of /frame?path=photo.jpg)" 204
cp "$WORK/upright.jpg" "$MNT/photo.jpg"
equal "after a change" "$(size_of photo.jpg)" 480,720

echo "== a second visit opens no file and starts no parser"
count=${PHOTOS:-20}
for n in $(seq "$count"); do cp "$WORK/photo.jpg" "$MNT/Phone/$n.jpg"; done
sync "$MNT"/Phone/*.jpg
# Prints how many photos were opened for reading.
visit() {
    local tracer
    strace -f -e trace=openat,openat2 -o "$WORK/calls" -p "$(pgrep -o -f -- "$MNT.*--page|--page.*$MNT")" 2>"$WORK/$1.tracer" &
    tracer=$!
    await "$PATIENCE_S" grep -q attached "$WORK/$1.tracer"
    get /api/list?path=Phone >/dev/null
    get "/frame?path=Phone/[1-$count].jpg" >"$WORK/$1"
    kill $tracer
    wait $tracer || :
    awk '/\.jpg"/ && !/O_PATH/ { opens++ } END { print opens + 0 }' "$WORK/calls"
}
equal "opens of the first visit" "$(visit first)" "$count"
equal "opens of the second" "$(visit second)" 0
same "$WORK/first" "$WORK/second"
at_least "their bytes" "$(stat -c %s "$WORK/second")" $((count * 5000))
