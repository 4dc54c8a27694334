#!/usr/bin/env bash
# Administration without a terminal, in a real Chromium, on a desktop and a phone: a disk fails and is replaced by a
# mounted, empty one, another is added, SMART data and a scrub's time left are shown, and a deleted folder comes back.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../smart_lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK DATA
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

at_exit() {
    unmount_small_disks "$WORK/new" "$WORK/spare"
}

smart_disk "$WORK/new"
small_disk "$WORK/spare" 1G
vs_mount
film=$(make_video mp4 small)
mkdir -p "$MNT/Family/2024"
cp "$film" "$MNT/Family/Wedding.mp4"
cp "$film" "$MNT/Family/2024/Birthday.mp4"
cp "$film" "$MNT/Harbour.mp4"
failed=$(vs_status '.nodes[] | select(.id == "n3") | .path')
vs_umount
rm -r "$failed"
vs_mount --web 127.0.0.1:0 --web-manage --scrub-rate 1 # No scrub ends during the test.
python3 "$ROOT/tests/e2e/web_disks.py" "$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")"
same "$film" "$MNT/Family/2024/Birthday.mp4"
equal "disks" "$(vs_status '[.nodes[] | select(.id == "n3" or .id == "n6") | .path] | join(" ")')" "$WORK/new $WORK/spare"
vs_umount
