#!/usr/bin/env bash
# Garbage collection frees many small files more slowly than a writer uses their space. The trash must not yield for space that is
# already on its way, whether from its own oldest entries or from files that bypassed it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

PHOTOS=220 PHOTOS_PER_MIB=2 VIDEO_MIB=44

# add_photos DIR COUNT
add_photos() {
    mkdir -p "$1"
    head -c $(($2 * MIB / PHOTOS_PER_MIB)) /dev/urandom | split -a 4 -b $((MIB / PHOTOS_PER_MIB)) - "$1/photo"
}

for n in 1 2 3 4 5; do small_disk "$CASE_DIR/d$n" 100M; done
at_exit() { unmount_small_disks "$CASE_DIR"/d[1-5]; }
vs_mount --disk="$CASE_DIR"/d{1..5} --superblock-size 64M
make_bytes "$WORK/video" $((VIDEO_MIB * MIB))

echo "== the trash stays while deleted files are being collected"
add_photos "$MNT/mistake" 4
rm -r "$MNT/mistake"
add_photos "$MNT/cache" $PHOTOS
equal "files in the trash while there is space" "$(vs_status .trash.files)" 4
trash policy "$MNT/cache" off
rm -r "$MNT/cache"
cp "$WORK/video" "$MNT/first.part"
cp "$WORK/video" "$MNT/second.part"
rm "$MNT"/*.part
await "$PATIENCE_S" status_is .waiting_to_be_collected 0
equal "files in the trash" "$(vs_status .trash.files)" 4

echo "== the trash yields no more than was written"
add_photos "$MNT/photos" $PHOTOS
rm -r "$MNT/photos"
before=$(vs_status .trash.files)
cp "$WORK/video" "$MNT/first"
cp "$WORK/video" "$MNT/second"
await "$PATIENCE_S" status_is .waiting_to_be_collected 0
yielded=$((before - $(vs_status .trash.files)))
echo "$yielded of $before files have yielded"
at_least "files that have yielded" $yielded 1
at_most "files that have yielded" $yielded $((2 * VIDEO_MIB * PHOTOS_PER_MIB))
same "$WORK/video" "$MNT/second"
