#!/usr/bin/env bash
# Administration without a terminal, in a real Chromium, on a desktop and a phone: a disk fails and is replaced by a
# mounted, empty one, another is added, and a deleted folder comes back.
. "$(dirname "$0")/../lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK DATA
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

for disk in new spare; do
    mkdir "$WORK/$disk"
    truncate -s 2G "$WORK/$disk.img"
    mkfs.ext4 -q "$WORK/$disk.img"
    mount -o loop "$WORK/$disk.img" "$WORK/$disk" 2>>"$CASE_DIR/said" || skip "no loop devices here"
done
vs_mount
film=$(make_video mp4 small)
mkdir -p "$MNT/Family/2024"
cp "$film" "$MNT/Family/Wedding.mp4"
cp "$film" "$MNT/Family/2024/Birthday.mp4"
cp "$film" "$MNT/Harbour.mp4"
failed=$(vs_status '.nodes[] | select(.id == "n3") | .path')
vs_umount
rm -r "$failed"
vs_mount --web 127.0.0.1:0 --web-manage
python3 "$ROOT/tests/e2e/web_disks.py" "$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")"
same "$film" "$MNT/Family/2024/Birthday.mp4"
equal "disks" "$(vs_status '[.nodes[] | select(.id == "n3" or .id == "n6") | .path] | join(" ")')" "$WORK/new $WORK/spare"
vs_umount
umount "$WORK/new" "$WORK/spare"
