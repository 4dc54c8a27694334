#!/usr/bin/env bash
# HLS with MP4 segments and DASH: a recording stays in the inbox until it ends, and then plays in the library.
. "$(dirname "$0")/../cluster_lib.sh"

files_in() { find "$1" -type f -printf '%f\n' | sort | xargs; }
is_empty() { [ -z "$(files_in "$1")" ]; }
is_part() { vs inbox ls --mount "$MNT" | grep -F "$1" | finds "part of a recording"; }
send_frames() { head -c $(($1 * 160 * 90 * 3 / 2)) /dev/zero >&$camera; } # ten are one segment

record() { # DIRECTORY PLAYLIST THIRD_SEGMENT FFMPEG_OUTPUT...
    local recorder
    mkdir "$MNT/inbox/$1"
    (cd "$MNT/inbox/$1" && exec ffmpeg -nostdin -v error -probesize 32 -f rawvideo -pix_fmt yuv420p -s 160x90 -r 10 \
        -i "$WORK/camera" -c:v libx264 -preset ultrafast -tune zerolatency -g 10 -b:v 100k "${@:4}") &
    recorder=$!
    exec {camera}>"$WORK/camera"
    send_frames 45
    await "$PATIENCE_S" is_part "$1/$3"
    refute test -n "$(find "$MNT/$1" -name '*.mpd' -o -name 'live*.m3u8')"
    send_frames 15
    exec {camera}>&-
    wait $recorder
    await "$PATIENCE_S" is_empty "$MNT/inbox/$1"
    equal "numbered files" "$(find "$MNT/$1" -name '*(*')" ""
    equal "frames of $1" "$(ffprobe -v error -count_packets -select_streams v:0 -show_entries stream=nb_read_packets \
        -of csv=p=0 "$MNT/$1/$2" | sed -n 1p)" 60
}

recordings() {
    local hls=(-f hls -hls_time 1 -hls_segment_type fmp4 -hls_playlist_type event) name
    record hls live.m3u8 live2.m4s "${hls[@]}" live.m3u8
    record variants master.m3u8 live-low2.m4s -map 0 -map 0 "${hls[@]}" -var_stream_map 'v:0,name:high v:1,name:low' \
        -master_pl_name master.m3u8 live-%v.m3u8
    record dash live.mpd chunk-stream0-00003.m4s -f dash -seg_duration 1 live.mpd

    # A finished recording is copied, with its playlist first.
    mkdir "$MNT/inbox/copy"
    cp "$MNT/hls/live.m3u8" "$MNT/hls/init.mp4" "$MNT"/hls/*.m4s "$MNT/inbox/copy"
    for name in $(files_in "$MNT/hls"); do await "$PATIENCE_S" same "$MNT/hls/$name" "$MNT/copy/$name"; done
}

mkfifo "$WORK/camera"
vs_mount
recordings
vs_umount
DATA=$CASE_DIR/cluster
cl_up --metas 1
recordings
