#!/usr/bin/env bash
# In a real Chromium: Restore after videos were overwritten, Undo of a deletion, the player of a lost video, and the way
# from three dead disks to a healthy library.
. "$(dirname "$0")/../lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK DATA VSTACKFS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"
visit() { python3 "$ROOT/tests/e2e/web_restore.py" "$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out" | tail -n 1)" "$@"; }

clip=$(make_video mp4 small) edited=$(make_video mkv small)
make_bytes "$WORK/garbage" 300000
vs_mount --web 127.0.0.1:0 --web-manage
mkdir "$MNT/Family" "$WORK/mirror"
for n in 0 1 2 3; do cp "$clip" "$MNT/Family/v$n.mp4"; done
vs mirror --yes "$MNT" "$WORK/mirror"
for n in 1 2 3; do cp "$edited" "$MNT/Family/v$n.mp4"; done
cp "$WORK/garbage" "$MNT/Family/v0.mp4"
await "$PATIENCE_S" status_is .trash.held_files 1

visit overwritten undo moved
same "$WORK/garbage" "$MNT/Family/v0 (2).mp4"
same "$edited" "$MNT/Family/v1.mp4"
for name in v0 'v1 (2)' v2 v3; do same "$clip" "$MNT/Family/$name.mp4"; done
await "$PATIENCE_S" status_is '"\(.state) \(.trash.held_files)"' 'ok 0'

vs mirror --yes "$MNT" "$WORK/mirror"
vs_umount
rm -r "$DATA"/nodes/n[123]
vs_mount --web 127.0.0.1:0 --web-manage
visit lost archive dead_disks
same "$clip" "$MNT/Family/v2.mp4"
