#!/usr/bin/env bash
# A mirror runs during the alarm after ransomware. Every way back gives the names to the videos, and numbers to the garbage.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"

usb=$WORK/usb fresh=$CASE_DIR/fresh
clip=$(make_video mkv small)

has_videos() { # DIR
    local name
    for name in overwritten replaced; do
        same "$clip" "$1/Family/$name.mkv"
        same "$WORK/garbage" "$1/Family/$name (2).mkv"
    done
    equal "the files" "$(find "$1/Family" -name '*.mkv' | wc -l)" 4
}

make_bytes "$WORK/garbage" "$(stat -c %s "$clip")"
mkdir "$usb"
vs_mount
mkdir "$MNT/Family"
for name in overwritten replaced; do
    cp "$clip" "$MNT/Family/$name.mkv"
    touch -d '1 year ago' "$MNT/Family/$name.mkv"
done
described
mirror 0 .complete true "$MNT" "$usb"
cp -a "$usb" "$WORK/before"
cp "$WORK/garbage" "$MNT/Family/overwritten.mkv"
cp "$WORK/garbage" "$MNT/Family/new.tmp"
mv "$MNT/Family/new.tmp" "$MNT/Family/replaced.mkv"
await "$PATIENCE_S" status_is .trash.alarm_files 2
for _ in 1 2; do mirror 1 .frozen 2 "$MNT" "$usb"; done

echo "== into a new library"
new_library "$fresh"
for _ in 1 2; do
    mirror 0 '.restore.renamed | length' 2 --restore "$usb" "$fresh"
    has_videos "$fresh"
done

echo "== by an import, and into the tree of the mirror"
new_library "$fresh"
vs import "$usb" "$fresh"
has_videos "$fresh"
cp -a "$usb" "$WORK/adopted"
vs mirror --adopt "$fresh" "$WORK/adopted"
has_videos "$WORK/adopted"
MNT=$fresh DATA=$fresh.data vs_umount

echo "== into the damaged library"
mirror 0 '.restore.repaired | length' 2 --restore "$WORK/before" "$MNT"
has_videos "$MNT"
mirror 0 '.restore.repaired | length' 0 --restore "$usb" "$MNT"
has_videos "$MNT"

echo "== from the trash, also after a second attack"
for name in overwritten replaced; do
    mv "$MNT/Family/$name (2).mkv" "$WORK/"
    touch -d '1 year ago' "$MNT/Family/$name.mkv"
done
described
trash release "$MNT"
trash empty
for _ in 1 2; do
    cp "$WORK/garbage" "$MNT/Family/overwritten.mkv"
    cp "$WORK/garbage" "$MNT/Family/new.tmp"
    mv "$MNT/Family/new.tmp" "$MNT/Family/replaced.mkv"
    described
    await "$PATIENCE_S" status_is .trash.alarm_files 2
done
trash restore "$MNT/Family/overwritten.mkv"
trash restore "$MNT/Family"
has_videos "$MNT"
