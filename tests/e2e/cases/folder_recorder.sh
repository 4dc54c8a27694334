#!/usr/bin/env bash
# ffmpeg records three times the limit of its folder, and a script prunes by df. The disks cannot hold all of that. No write fails,
# and a deleted family video stays in the trash.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../folder_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

LIMIT=$((8 * MIB))
CAMERAS=$MNT/Cameras

prune() {
    local oldest
    while [ "$(df --output=pcent "$CAMERAS" | tr -dc 0-9)" -gt 70 ]; do
        oldest=$(find "$CAMERAS" -type f | sort | sed -n 1p)
        rm "$oldest"
        rmdir --ignore-fail-on-non-empty "${oldest%/*}"
    done
}

disks=()
for n in 1 2 3 4 5; do
    small_disk "$CASE_DIR/d$n" 40M
    disks+=(--disk "$CASE_DIR/d$n")
done
at_exit() { unmount_small_disks "$CASE_DIR"/d[1-5]; }
vs_mount "${disks[@]}" --superblock-size 64M --space-warning 0
read -r _ _ available < <(df_of "$MNT")
make_bytes "$MNT/movies" $((available - 3 * LIMIT))
mkdir "$CAMERAS" "$MNT/Family"
vs folder "$CAMERAS" limit=$LIMIT trash=no-hold mirror=no disks=home
cp "$(make_video mp4 small)" "$MNT/Family/wedding.mp4"
touch -d 2019-06-01 "$MNT/Family/wedding.mp4"
rm "$MNT/Family/wedding.mp4"

recorded=0
for ((n = 100; recorded < 3 * LIMIT; n++)); do
    day=$CAMERAS/2027-01-$((n / 5))
    mkdir -p "$day"
    ffmpeg -nostdin -v error -xerror -stream_loop 8 -i "$(make_video mkv small)" -c copy -f segment -segment_time 20 "$day/$n-%d.mp4"
    recorded=$((recorded + $(cat "$day/$n"-*.mp4 | wc -c)))
    prune
done
usage_is_exact "$CAMERAS"
at_least "what the script has left" "$(find_sum "$CAMERAS")" $((LIMIT / 2))
refute grep ENOSPC "$DATA/vstackfs.log"
grep -q "/Cameras/.* has yielded" "$DATA/vstackfs.log"
finally_is '[.problems[].cause] | join(" ")' node_full # Disks this small always are.
vs trash restore "$MNT/Family/wedding.mp4"
same "$(make_video mp4 small)" "$MNT/Family/wedding.mp4"
