#!/usr/bin/env bash
# Under systemd, an embedded library becomes a cluster: that of the package's unit, as docs/DEPLOYMENT.md prints it, and
# one with disks in a home and a temporary directory, which the units hide by default.
# limit: 1800
. "$(dirname "$0")/../deploy_systemd_lib.sh"

make_bytes "$WORK/video" $((2 * INLINE))
dp_machine alpha
dp_on alpha systemctl -q enable --now vstackfs
dp_on alpha cp /case/video /mnt/videos/video
refute dp_on alpha vstackfs setup --address alpha --encrypt
dp_on alpha cmp /case/video /mnt/videos/video
dp_typed alpha "## Convert an existing library"
dp_on alpha cmp /case/video /mnt/videos/video
dp_power_off alpha

dp_machine beta
dp_on beta sh -ec 'mkdir -m 700 /home/anna /mnt/old; mkdir /srv/disk1/sub "/home/anna/my disk" /var/tmp/disk; chmod 700 /srv/disk1
    vstackfs --data "/home/anna/my library" --disk "/home/anna/my disk" --disk /var/tmp/disk --disk /srv/disk1/sub /mnt/old
    cp /case/video /mnt/old/video; vstackfs umount /mnt/old' >/dev/null
refute dp_on beta vstackfs setup --address beta --data "/home/anna/my library"
finds -F "chmod o+x '/srv/disk1'" <"$CASE_DIR/said"
dp_on beta chmod o+x /srv/disk1
dp_on beta vstackfs setup --address beta --data "/home/anna/my library" | finds "1 machine, 3 disks"
dp_on beta cmp /case/video /mnt/videos/video
