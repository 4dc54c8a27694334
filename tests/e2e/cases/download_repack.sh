#!/usr/bin/env bash
# A file that was written in pieces is stored again like a copy, and nothing else about it changes.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"

video=$(make_video mkv)
make_bytes "$WORK/small" $((4 * MIB))
sha=$(sha256sum <"$video" | cut -d ' ' -f 1)
download() { # TARGET
    "$ROOT/tests/e2e/pieces.py" "$video" "$1" --fsync --piece $(($(stat -c %s "$video") / 40))
}
is_repacked() {
    [ "$(vattr "$1" sha256)" = "$sha" ]
}
attributes() {
    stat --cached=never -c '%i %h %s %y %z' "$1"
}

vs_mount -o commit=3600
cp "$video" "$MNT/copy.mkv"
cp "$video" "$MNT/edited.mkv"
printf x | dd of="$MNT/edited.mkv" bs=1 seek=100 conv=notrunc status=none
download "$MNT/a.mkv"
download "$MNT/killed.mkv"
ln "$MNT/a.mkv" "$MNT/linked.mkv"
at_least "chunks of the download" "$(vattr "$MNT/a.mkv" chunks)" $((3 * $(vattr "$MNT/copy.mkv" chunks)))
mkdir "$WORK/usb"
mirror 0 '.removed' 0 "$MNT" "$WORK/usb"
before=$(attributes "$MNT/a.mkv")
identity=$(vattr "$MNT/a.mkv" identity)
trash_before=$(vs trash ls "$MNT")

# A read queues a file that an earlier run has left. A writer goes first, and a kill loses nothing.
vs_remount -o commit=1
exec {writer}<>"$MNT/a.mkv"
same "$video" "$MNT/a.mkv"
cat "$MNT/edited.mkv" "$MNT/killed.mkv" >/dev/null
await "$PATIENCE_S" is_repacked "$MNT/killed.mkv" # Its turn was the last one.
refute is_repacked "$MNT/a.mkv"
exec {writer}>&-
sleep 1.6 # The repack begins after 1.5 s, so the kill usually interrupts it.
vs_kill9
vs_mount -o commit=1
same "$video" "$MNT/a.mkv"
await "$PATIENCE_S" is_repacked "$MNT/linked.mkv"

for name in a killed; do
    same "$video" "$MNT/$name.mkv"
    # If the video parser lags, an upload is cut by size instead of at keyframes, so the counts may differ a little.
    at_most "chunks" "$(vattr "$MNT/$name.mkv" chunks)" $(($(vattr "$MNT/copy.mkv" chunks) + 2))
    timely equal "chunks" "$(vattr "$MNT/$name.mkv" chunks)" "$(vattr "$MNT/copy.mkv" chunks)"
done
equal "attributes" "$(attributes "$MNT/a.mkv")" "$before"
equal "the version that a mirror sees" "$(vattr "$MNT/a.mkv" identity)" "$identity"
equal "the trash" "$(vs trash ls "$MNT")" "$trash_before"
refute grep -q 'edited.mkv: was written in pieces' "$DATA/vstackfs.log"
mirror 0 '[.copied, .renamed, .removed]' '[0,0,0]' "$MNT" "$WORK/usb"
vs fsck --mount "$MNT"
vs_umount
rm -rf "$DATA"

# A writer on another mount goes first, too.
video=$WORK/small
sha=$(sha256sum <"$video" | cut -d ' ' -f 1)
cl_up --nodes 5 --metas 1
cl_mount "$CASE_DIR/other" -o commit=1
exec {writer}<>"$MNT/a.mkv"
download "$MNT/a.mkv"
download "$MNT/b.mkv"
cat "$CASE_DIR/other/a.mkv" "$CASE_DIR/other/b.mkv" >/dev/null
await "$PATIENCE_S" is_repacked "$CASE_DIR/other/b.mkv"
refute is_repacked "$CASE_DIR/other/a.mkv"
exec {writer}>&-
same "$video" "$MNT/b.mkv"
vs umount "$CASE_DIR/other"
cl_down
