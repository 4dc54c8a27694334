#!/usr/bin/env bash
# By the sector counters of twelve disks: cameras that record to a folder with disks=home use five, and a media server's
# scan of videos, posters and subtitles uses none, after a restart and more recordings than the read cache could hold.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../sleeping_lib.sh"

NODES=(n{1..12})
CACHE=(--cache-dir "$DATA/read-cache" --cache-size 64M)
MOVIES=6
at_exit() {
    ! is_mounted || vs_umount
    release_disks
}

# encode FILE SECONDS RATE
encode() {
    ffmpeg -nostdin -v error -f lavfi -i "testsrc2=size=160x90:rate=10:duration=$2" -vf noise=alls=60:allf=t \
        -c:v libx264 -preset ultrafast -b:v "$3" "$1"
}
describe_videos() {
    echo '{"command":"wait-media"}' >"$MNT/.vstack/control"
}
# record FOLDER VIDEO COUNT
record() {
    for _ in $(seq "$3"); do cp "$WORK/$2" "$(mktemp -u "$MNT/$1/XXXXXX.mkv")"; done
    describe_videos
}
scan() {
    local folder
    for folder in "$MNT"/Movies/*; do
        ffprobe -v error -show_streams "$folder/movie.mkv"
        cmp "$WORK/poster" "$folder/poster.jpg"
        cmp "$WORK/poster" "$folder/movie.en.srt"
    done
}
reboot() {
    vs_umount
    : >"$DATA/vstackfs.log"
    vs_mount "${DISK_OPTIONS[@]}" "$@"
    run_workers
    await "$PATIENCE_S" disks_are_scrubbed
}
bytes_read() {
    vs_status '[.nodes[].read_bytes] | add'
}

encode "$WORK/long.mkv" 61 200k
encode "$WORK/clip.mkv" 10 1200k
make_bytes "$WORK/poster" 300000
library_on_disks ext4
vs_mount "${DISK_OPTIONS[@]}" "${CACHE[@]}"
mkdir "$MNT"/{Cameras,Doorbell,Movies}
vs folder "$MNT/Cameras" disks=home trash=no-hold
for n in $(seq $MOVIES); do
    mkdir "$MNT/Movies/$n"
    cp "$WORK/long.mkv" "$MNT/Movies/$n/movie.mkv"
    cp "$WORK/poster" "$MNT/Movies/$n/poster.jpg"
    cp "$WORK/poster" "$MNT/Movies/$n/movie.en.srt"
done
describe_videos

reboot
used=$(disks_used scan)
echo "a scan without the cache: $used"
at_least "the disks of a scan without the cache" "$(wc -w <<<"$used")" 6
used=$(disks_used record Doorbell clip.mkv 10)
echo "ten clips without disks=home: $used"
at_least "the disks of ten clips without disks=home" "$(wc -w <<<"$used")" 10

reboot "${CACHE[@]}"
await "$PATIENCE_S" grep -q 'it has the probe data' "$DATA/vstackfs.log"
record Cameras long.mkv 30
record Doorbell clip.mkv 30
run_workers
uses_disks "n1 n2 n3 n4 n5" record Cameras clip.mkv 10
equal "failed disks that the library survives" "$(vs_status .tolerates.disks)" 2

# A second scan would find everything in memory, so the first one is judged, by the nodes' own counters as well.
before=$(bytes_read)
equal "the disks of a scan" "$(disks_used scan)" ""
equal "the bytes that a scan reads from nodes" $(($(bytes_read) - before)) 0
