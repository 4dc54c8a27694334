#!/usr/bin/env bash
# A month of one library with a recorder, an importer and an archive, on disks that the trash fills. The machine is off
# for two days. The recorder never stops, and a wipe of the archive survives it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

disks=()
for n in 1 2 3 4 5; do
    small_disk "$CASE_DIR/d$n" 96M
    disks+=(--disk "$CASE_DIR/d$n")
done
at_exit() {
    unmount_small_disks "$CASE_DIR"/d[1-5]
}

make_bytes "$WORK/video" 1200000
mkdir "$WORK/clips"
for n in 1 2 3 4 5; do make_bytes "$WORK/clips/$n.ts" 600000; done
set_clock 0
mount_with_clock "${disks[@]}"
mkdir "$MNT"/{archive,camera,downloads,tv}
for n in $(seq 24); do cp "$WORK/video" "$MNT/archive/$n.mkv"; done

oldest=0
for day in $(seq 0 29); do
    [ "$day" -ne 12 ] || vs_umount
    [ "$day" -lt 12 ] || [ "$day" -gt 13 ] || continue
    set_clock $((day * 24)) $((day * 24))
    [ "$day" -ne 14 ] || mount_with_clock "${disks[@]}"
    # The recorder keeps two days, and deletes the rest once a day.
    for (( ; oldest < day - 2; oldest++)); do rm -rf "$MNT/camera/$oldest"; done
    mkdir "$MNT/camera/$day"
    for hour in 0 6 12 18; do
        set_clock $((day * 24 + hour)) $((day * 24 + hour))
        mkdir "$MNT/camera/$day/$hour"
        for n in 1 2 3 4 5; do cat "$WORK/clips/$n.ts" - <<<"$day $hour" >"$MNT/camera/$day/$hour/$n.ts"; done
    done
    cp "$WORK/clips/1.ts" "$MNT/downloads/$day.mkv"
    ln "$MNT/downloads/$day.mkv" "$MNT/tv"
    rm -f "$MNT/downloads/$((day - 3)).mkv"
    [ "$day" -ne 20 ] || rm -r "$MNT/archive"
    equal "held files on day $day" "$(trash config --json | jq .trash.held_files)" 0
done
finds 'trash: /camera/.* has yielded' <"$DATA/vstackfs.log"
trash restore "$MNT/archive" >/dev/null
for n in $(seq 24); do same "$WORK/video" "$MNT/archive/$n.mkv"; done
