#!/usr/bin/env bash
# Small files cannot fill the disk of the metadata: once it is low on space, they are stored on the nodes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
need_root "it mounts a small disk"

FRAMES=700 FRAME_BYTES=60000 # more than the disk can hold
chunks_of() { vs_info "$MNT/$1" '.chunks // 0'; }

mkdir "$DATA" "$WORK"/d{1..5} "$WORK/frames"
mount -t tmpfs -o size=48M tmpfs "$DATA"
at_exit() { ! is_mounted || vs_umount; umount "$DATA"; }
make_bytes "$WORK/all" $((FRAMES * FRAME_BYTES))
split -b $FRAME_BYTES -d -a 3 "$WORK/all" "$WORK/frames/"
vs_mount --disk="$WORK"/d{1..5}
mkdir "$MNT/frames"
cp "$WORK"/frames/* "$MNT/frames"
make_bytes "$MNT/video" $MIB
refute has_problem metadata_full
equal "chunks of the first and last frame" "$(chunks_of frames/000) $(chunks_of frames/699)" "0 1"

echo "== edits of either kind, and tiny files"
for tree in "$WORK" "$MNT"; do
    for n in 000 699; do printf edit | dd of="$tree/frames/$n" bs=1 seek=5000 conv=notrunc status=none; done
    for n in 001 698; do cat "$WORK/frames/500" >>"$tree/frames/$n"; done
    for n in 002 697; do truncate -s 3000 "$tree/frames/$n"; done
    truncate -s 10 "$tree/frames/696"
    echo note >"$tree/frames/note"
done
equal "chunks after the edits" "$(for n in 000 699 002 697 696 note; do chunks_of frames/$n; done | xargs)" "0 1 0 1 0 0"

echo "== in the trash they count as data on the nodes, and do not yield to the metadata"
before=$(vs_status .trash.small_bytes)
rm "$MNT"/frames/[56][0-8]?
equal "small bytes in the trash" "$(vs_status .trash.small_bytes)" "$before"
vs trash restore "$MNT"/frames >/dev/null
diff -r "$WORK/frames" "$MNT/frames"

echo "== the nodes alone have them"
stop_logged
find "$DATA" -mindepth 1 -delete
mount -o remount,size=200M "$DATA"
vs recover --yes --data "$DATA" --disk="$WORK"/d{1..5} >/dev/null
vs_mount
diff -r "$WORK/frames" "$MNT/frames"
cp "$WORK/frames/003" "$MNT/new"
equal "chunks with free space again" "$(chunks_of new)" 0
