#!/usr/bin/env bash
# A media server that looks at a film costs two round trips to the stores, and little more than the bytes that it reads.
. "$(dirname "$0")/../lib.sh"

# Without what probes of stores cost, which has a limit of its own.
counters() { vs_status '.reads | "\(.bytes_from_stores - .bytes_extra) \(.bytes_delivered) \(.round_trips)"'; }
is_described() { [ "$(vs_info "$1" .probe_ranges)" -gt 0 ]; }

vs_mount
films=()
for c in "${CONTAINERS[@]}"; do
    film=$(make_video "$c")
    cp "$film" "$MNT/inbox/"
    films+=("$MNT/${film##*/}")
done
# Nobody who opens a film waits for its first subtitle.
printf '1\n00:00:20,000 --> 00:00:22,000\nHello\n' >"$WORK/late.srt"
ffmpeg -nostdin -v error -i "$(make_video webm)" -i "$WORK/late.srt" -map 0 -map 1 -c copy -c:s srt "$WORK/late.mkv"
cp "$WORK/late.mkv" "$MNT/inbox/"
films+=("$MNT/late.mkv")
for film in "${films[@]}"; do await "$PATIENCE_S" is_described "$film"; done
vs_remount -o read-policy=naive # nothing is in a cache, and no hedge answers late

for film in "${films[@]}"; do
    read -r bytes read trips < <(counters)
    ffprobe -v error -show_format -show_streams "$film" >/dev/null
    read -r bytes_now read_now trips_now < <(counters)
    bytes=$((bytes_now - bytes)) read=$((read_now - read)) trips=$((trips_now - trips))
    echo "${film##*/}: $bytes bytes from stores in $trips round trips; $read bytes were read"
    # Of each block of 64 KiB that a read touches, all is fetched. ffprobe itself reads 1 to 8 MB of these films.
    # That adds a block to each range, on average, and a fragmented MP4 has many.
    at_most "bytes from stores for ${film##*/}" "$bytes" $((read * 5 / 4 + $(vs_info "$film" .probe_ranges) * 65536))
    at_most "round trips for ${film##*/}" "$trips" 2
done
