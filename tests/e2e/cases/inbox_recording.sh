#!/usr/bin/env bash
# A recorder writes into the inbox: numbered parts, and a playlist that it replaces every second. Who
# follows it plays all of it from there; in the library it appears when it has ended, as one.
. "$(dirname "$0")/../lib.sh"

reason() {
    vs inbox ls --json --mount "$MNT" | jq -er --arg n "$1" '.files[] | select(.name == $n) | .reason'
}
goes_on() {
    [ "$(reason "$1")" = "looks unfinished: the playlist has no end yet" ]
}
# record FOLDER: starts $recorder, which runs until its camera is closed. So the case sets the pace, not the clock.
record() {
    ffmpeg -nostdin -v error -probesize 32 -f rawvideo -pix_fmt yuv420p -s 160x90 -r 10 -i "$WORK/camera" \
        -c:v libx264 -preset ultrafast -tune zerolatency -g 10 -f hls -hls_time 1 -hls_list_size 4 "$1/live.m3u8" &
    recorder=$!
    exec {camera}>"$WORK/camera"
}
send_frames() { # send_frames COUNT: ten are one part
    head -c $(($1 * 160 * 90 * 3 / 2)) /dev/zero >&$camera
}
viewer_has_opened() {
    grep -q "Opening '.*/$1'" "$WORK/viewer.log"
}

mkfifo "$WORK/camera"
vs_mount -o alias=3600 # the viewer reads the last parts by their aliases
mkdir "$MNT/inbox/show"
record "$MNT/inbox/show"
send_frames 35
await 20 grep -q live2.ts "$MNT/inbox/show/live.m3u8"
ffmpeg -nostdin -nostats -live_start_index 0 -max_reload 1000000 -i "$MNT/inbox/show/live.m3u8" -c copy "$WORK/seen.mkv" \
    2>"$WORK/viewer.log" {camera}>&- &
viewer=$!
for part in live2.ts live5.ts; do # the playlist drops no part before the viewer has it
    await 20 viewer_has_opened $part
    send_frames 30
done
await 20 viewer_has_opened live8.ts
await 20 goes_on show/live.m3u8
await 20 exists "$MNT/inbox/show/live5.ts"
exists "$MNT/inbox/show/live0.ts"
equal "what is in the library meanwhile" "$(find "$MNT/show" -type f -printf '%f\n')" ""
cp "$(make_video mkv small)" "$MNT/inbox/show/film.mkv" # another film does not wait for it
await 20 exists "$MNT/show/film.mkv"
send_frames 25
exec {camera}>&-
wait $recorder
await 20 exists "$MNT/show/live.m3u8"
await 20 exists "$MNT/show/live0.ts"
parts() {
    find "$MNT/show" -name 'live*' -printf '%f\n' | sort | tr '\n' ' '
}
all_there() {
    [ "$(parts)" = "live.m3u8 live0.ts live1.ts live10.ts live11.ts live2.ts live3.ts live4.ts live5.ts live6.ts live7.ts live8.ts live9.ts " ]
}
await 30 all_there
tail -n 1 "$MNT/show/live.m3u8" | finds -x '#EXT-X-ENDLIST'
wait $viewer
seconds=$(ffprobe -v error -show_entries format=duration -of csv=p=0 "$WORK/seen.mkv")
at_least "seconds that the viewer has seen" "$seconds" 10

# The mount is restarted in the middle of a recording: playlist and parts still wait together.
mkdir "$MNT/inbox/cut"
record "$MNT/inbox/cut"
send_frames 45
await 20 grep -q live3.ts "$MNT/inbox/cut/live.m3u8"
kill -KILL $recorder
refute wait $recorder
exec {camera}>&-
vs_remount
goes_on cut/live.m3u8
exists "$MNT/inbox/cut/live0.ts"
equal "what is in the library" "$(find "$MNT/cut" -type f -printf '%f\n')" ""
vs inbox publish cut/live.m3u8 --mount "$MNT"
await 20 exists "$MNT/cut/live0.ts"
