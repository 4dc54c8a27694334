#!/usr/bin/env bash
# The page that `vstackfs setup` has started, in a real Chromium: a dead disk is replaced by a blank one, and the mirror and
# the alerts are changed. SHOTS names a directory for screenshots.
# limit: 900
. "$(dirname "$0")/../nas_lib.sh"
export PYTHONPATH=$ROOT/tests/e2e WORK DISKS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

for name in a b c d e used new backup spare; do new_disk $name; done
mkfs.ext4 -q -L Holidays "$DISKS/used"
untouched=$(changes_of used)
for name in new backup spare; do printf x | dd of="$DISKS/$name" conv=fsync status=none; done # until the browser's test needs them
nas_install nas
nas systemctl set-environment VSTACK_TEST_DISKS="$VSTACK_TEST_DISKS"
nas cp /case/bin/udevadm /usr/sbin
nas_setup --disk=/dev/disk/by-id/{a,b,c,d,e} --user anna --password-file /case/password --alert-url-file /case/url
nas cp /case/video /mnt/videos
nas mkdir /mnt/videos/Movies
nas sh -ec 'systemctl stop vstackfs; rm -r /mnt/disk3/*; touch /mnt/disk3/dead; systemctl start vstackfs'

read -r init <"$CASE_DIR/nas/init"
nsenter --target "$init" --net python3 "$ROOT/tests/e2e/web_settings.py" https://127.0.0.1:8080/

is_healthy() { [ "$(nas_status '"\(.state) \(.tolerates.disks) \(.nodes[2].path)"')" = 'ok 2 /mnt/disk6' ]; }
await "$PATIENCE_S" is_healthy
nas findmnt --fstab /mnt/disk6
nas cmp /case/video /mnt/mirror/video
nas vstackfs folder --json /mnt/videos/Movies | finds '"mirror".*"no"'
nas systemctl show -P TimersCalendar vstack-mirror@main.timer | finds 05:00:00
equal "the last alerts" "$(jq -r 'select(tostring | test("alerts here|test")) | .path' "$WORK/posts" | tail -n 3 | xargs)" '/another /secret-topic /another'
equal "the used disk" "$(changes_of used)" "$untouched"
nas_setup
says 'nothing was changed'
