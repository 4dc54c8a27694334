#!/usr/bin/env bash
# Who watches a film on the web page has watched it, as through the mount, also a film that the server prepares for browsers,
# and once, however often they pause. Pictures, HEAD requests, downloads and backups do not count.
. "$(dirname "$0")/../lib.sh"

for program in chromium chromedriver; do
    command -v $program >/dev/null || skip "$program is missing: apt-get install chromium chromium-driver"
done

ask() { curl -sS --noproxy '*' "$@"; }
start() {
    vs_mount --web 127.0.0.1:0
    url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out" | tail -n 1)
}

start
for film in played.mp4 prepared.mkv prepared.avi saved.mp4; do # A tenth of these is a second.
    ffmpeg -nostdin -v error -t 8 -i "$(make_video "${film##*.}")" -c copy "$MNT/$film"
done
cp "$(make_video mp4)" "$MNT/shown.mp4"
vs_umount # What was copied in just now is in the kernel's cache, and the mount sees no reads of it.
start
python3 -B - "$url" <<END
import sys
sys.path.insert(0, "$ROOT/tests/e2e")
from browser import Browser

with Browser() as b:
    # Timers run a hundred times as fast.
    b.cdp("Page.addScriptToEvaluateOnNewDocument",
          source="const interval = setInterval; window.setInterval = (f, ms) => interval(f, ms / 100)")
    b.open(sys.argv[1])
    b.wait("const all = [...document.querySelectorAll('.picture img')]; return all.length === 5 && all.every((i) => i.complete)")
    for film in ("played.mp4", "prepared.mkv", "prepared.avi"):
        b.click(f'[title="{film}"]')
        b.wait("return document.querySelector('video').currentTime > 3")
        # The film stays open while the viewer pauses: it is one viewing.
        b.run("document.querySelector('video').pause(); performance.clearResourceTimings()")
        b.wait("return performance.getEntriesByType('resource').some((e) => e.name.includes('/file?') && e.name.endsWith(arguments[0]))",
               "&view=" + b.run("return /view=(.*)/.exec(document.querySelector('video').src)?.[1] ?? ''") if film == "played.mp4" else "")
        b.click("#close")
        b.wait("return !document.querySelector('video').src")
END
# A backup may read as slowly as a player.
python3 -c 'import os, sys, time
fd = os.open(sys.argv[1], os.O_RDONLY | os.O_NOATIME)
while os.read(fd, 1 << 20): time.sleep(.2)' "$MNT/saved.mp4"
for _ in 1 2 3; do
    ask -o /dev/null --head --url-query path=shown.mp4 "$url"file
    ask -o /dev/null --url-query path=shown.mp4 "$url"file
    ask -o /dev/null --url-query path=shown.mp4 "$url"frame
    ask -o /dev/null --url-query path=shown.mp4 "$url"view/info
done
vs_umount # reports the views that the mount would report within a minute
start
ask "$url"api/list | jq -r '.entries[] | select(.kind == "film") | "\(.name) \(.views)"' | sort >"$WORK/views"
equal "views" "$(cat "$WORK/views")" "played.mp4 1
prepared.avi 1
prepared.mkv 1
saved.mp4 0
shown.mp4 0"
