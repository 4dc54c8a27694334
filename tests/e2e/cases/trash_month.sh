#!/usr/bin/env bash
# A month of one library with a recorder, an importer and an archive, on disks that the trash fills. The machine is off
# for two days. The recorder never stops, and a wipe of the archive is held.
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
cc -shared -fPIC -o "$WORK/clock.so" "$ROOT/tests/system/shifted_clock.c"
set_clock() { # HOURS from now, which the mount reads as a little-endian number of seconds
    local s=$(($1 * 3600))
    printf %b "$(printf '\\x%02x' $((s & 255)) $((s >> 8 & 255)) $((s >> 16)) 0 0 0 0 0)" >"$WORK/shift"
    dd if="$WORK/shift" of="$WORK/clock" conv=notrunc status=none
}
mount_with_clock() {
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$WORK/clock.so SHIFTED_CLOCK_FILE=$WORK/clock \
        vs_mount "${disks[@]}"
}

make_bytes "$WORK/video" 1200000
mkdir "$WORK/clips"
for n in 1 2 3 4 5; do make_bytes "$WORK/clips/$n.ts" 600000; done
set_clock 0
mount_with_clock
mkdir "$MNT"/{archive,camera,downloads,tv}
for n in $(seq 24); do cp "$WORK/video" "$MNT/archive/$n.mkv"; done

oldest=0
for day in $(seq 0 29); do
    [ "$day" -ne 12 ] || vs_umount
    [ "$day" -lt 12 ] || [ "$day" -gt 13 ] || continue
    set_clock $((day * 24))
    [ "$day" -ne 14 ] || mount_with_clock
    # The recorder keeps two days, and deletes the rest once a day.
    for (( ; oldest < day - 2; oldest++)); do rm -rf "$MNT/camera/$oldest"; done
    mkdir "$MNT/camera/$day"
    for hour in 0 6 12 18; do
        set_clock $((day * 24 + hour))
        cp -r "$WORK/clips" "$MNT/camera/$day/$hour"
    done
    cp "$WORK/clips/1.ts" "$MNT/downloads/$day.mkv"
    ln "$MNT/downloads/$day.mkv" "$MNT/tv"
    rm -f "$MNT/downloads/$((day - 3)).mkv"
    [ "$day" -ne 20 ] || rm -r "$MNT/archive"
    equal "held files on day $day" "$(trash config --json | jq .trash.held_files)" $((day < 20 ? 0 : 24))
done
finds 'trash: /camera/.* has yielded' <"$DATA/vstackfs.log"
trash restore "$MNT/archive" >/dev/null
for n in $(seq 24); do same "$WORK/video" "$MNT/archive/$n.mkv"; done
