#!/usr/bin/env bash
# yt-dlp downloads into the inbox, and the library gets one file per video.
. "$(dirname "$0")/../cluster_lib.sh"
command -v yt-dlp >/dev/null || skip "yt-dlp is missing"

mkdir "$WORK/www"
ffmpeg -nostdin -v error -f lavfi -i testsrc2=s=160x90:d=3 -f lavfi -i sine=d=3 \
    -map 0 -c:v libx264 -preset ultrafast "$WORK/www/v.mp4" -map 1 "$WORK/www/a.m4a" \
    -map 0 -map 1 -c:v libx264 -preset ultrafast -g 25 -hls_time 1 -hls_playlist_type vod "$WORK/www/s.m3u8"

# The server sends the sound only when the case allows it.
python3 -u - "$WORK" >"$WORK/port" 2>"$WORK/requests" <<'EOF' &
import http.server, os, sys
os.chdir(sys.argv[1] + "/www")
class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/a.m4a":
            with open("../gate") as gate:
                gate.read()
        super().do_GET()
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port)
server.serve_forever()
EOF
server=$!
mkfifo "$WORK/gate"
await "$PATIENCE_S" test -s "$WORK/port"
url=http://127.0.0.1:$(<"$WORK/port")

download() { # TITLE FORMAT [OPTION...]
    jq -n --arg t "$1" --arg u "$url" '{id: $t, title: $t, extractor: "generic", extractor_key: "Generic", webpage_url: $u, formats: [
        {format_id: "137", url: "\($u)/v.mp4", ext: "mp4", vcodec: "h264", acodec: "none"},
        {format_id: "dash-audio", url: "\($u)/a.m4a", ext: "m4a", vcodec: "none", acodec: "aac"},
        {format_id: "hls-90", url: "\($u)/s.m3u8", ext: "mp4", protocol: "m3u8_native"}]}' >"$WORK/info.json"
    yt-dlp -q --ignore-config --no-cache-dir --proxy '' --load-info-json "$WORK/info.json" -f "$2" \
        -o "$MNT/inbox/web/%(title)s.%(ext)s" "${@:3}"
}
track_waits() { vs inbox ls --mount "$MNT" | grep -F merged.f137.mp4 | finds "intermediate file"; }
files_in() { find "$1" -type f -printf '%f\n' | sort | xargs; }
is_finished() { # TITLE
    [ "$(ffprobe -v error -show_entries format=nb_streams,format_name:format_tags=title -of csv=p=0 "$MNT/web/$1.mp4")" = \
        "2,\"mov,mp4,m4a,3gp,3g2,mj2\",$1" ]
}

downloads() {
    local pid
    download merged 137+dash-audio --embed-metadata &
    pid=$!
    await "$PATIENCE_S" track_waits # so it is there, however long the sound takes
    equal "the library meanwhile" "$(files_in "$MNT/web")" ""
    : >"$WORK/gate"
    wait $pid
    download stream hls-90 --embed-metadata # has fragment files, and is rewritten twice
    await "$PATIENCE_S" is_finished merged
    await "$PATIENCE_S" is_finished stream
    equal "the library" "$(files_in "$MNT/web")" "merged.mp4 stream.mp4"
    equal "the inbox" "$(files_in "$MNT/inbox")" .ignore
}

vs_mount -o alias=3600 # ffmpeg may be slow to open a file that was just published
downloads
vs_umount
DATA=$CASE_DIR/cluster
cl_daemons --metas 1
cl_mount "$MNT" -o alias=3600
downloads
kill $server
refute wait $server
