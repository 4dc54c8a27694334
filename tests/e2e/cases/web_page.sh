#!/usr/bin/env bash
# The web page in a real Chromium: the library, folders, search, playing and seeking, the live view, sign-in; by
# mouse and by keyboard, at 1280 pixels and on a phone in the dark.
. "$(dirname "$0")/../lib.sh"

for program in chromium chromedriver; do
    command -v $program >/dev/null || skip "$program is missing: apt-get install chromium chromium-driver"
done
vs_mount --web 127.0.0.1:0 --web-manage
url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")

small=$(make_video mp4 small)
odd="<script>alert(1) <img src=x onerror=alert(1)> \"it's\" & 100% 🎬 #1?.mp4"
mkdir "$MNT/Odd names" "$MNT/Holidays"
cp "$small" "$MNT/Odd names/$odd"
for film in 'The Long Way Home' 'The Lighthouse' 'Part 2' 'Night Train'; do
    cp "$small" "$MNT/$film.mp4"
done
cp "$(make_video mp4)" "$MNT/Part 10.mp4"
# A picture for each film, and one for a folder.
ffmpeg -nostdin -v error -f lavfi -i gradients=size=640x360:n=3:seed=7:speed=1:rate=1 \
    -vf "hue=h=55*n" -frames:v 6 "$WORK/%d.jpg"
n=1
for film in 'The Long Way Home' 'The Lighthouse' 'Part 2' 'Night Train' 'Part 10' 'Holidays/poster'; do
    cp "$WORK/$n.jpg" "$MNT/$film.jpg"
    n=$((n + 1))
done
has_durations() {
    curl -sS --noproxy '*' "${url}api/list" | jq -e '[.entries[] | select(.kind == "film") | .duration_ms > 0] | all'
}
await "$PATIENCE_S" has_durations

# The same library, for people who sign in.
"$VSTACKFS" web-user add anna --role administer --web-users "$WORK/users" <<<'correct horse'
"$VSTACKFS" web-user add bob --web-users "$WORK/users" <<<'battery staple'
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"

PYTHONPATH=$ROOT/tests/e2e python3 "$ROOT/tests/e2e/web_page.py" "$url" "$odd" \
    "http://$(sed 's/.* //' "$WORK/ready")"
echo "ok: $url"
