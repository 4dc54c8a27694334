#!/usr/bin/env bash
# The backups of `vstackfs setup`: encrypted disks that take turns, folders for a disk that is too small, and a bucket.
# limit: 900
. "$(dirname "$0")/../nas_lib.sh"
for name in a b c red blue; do new_disk $name; done
cp "$ROOT/tests/support/s3_server.py" "$WORK"
nas_install nas
nas install -m 600 /case/password /root/key
last_notice() {
    jq -r 'tostring' "$WORK/posts" | grep 'its backup' | tail -n 1
}
is_idle() {
    ! nas systemctl list-jobs | finds vstack-mirror
}
# connect MOUNT_POINT: starts what udev would.
connect() {
    local wants
    wants=$(nas /usr/lib/vstack/unit-helper disk "$(nas findmnt --fstab -no SOURCE "$1" | cut -d = -f 2)")
    # shellcheck disable=SC2086  # several units
    nas systemctl start ${wants#SYSTEMD_WANTS=}
}

echo "== the mirror of an encrypted library is encrypted"
nas_setup --disk=/dev/disk/by-id/{a,b,c} --mirror /dev/disk/by-id/red --encrypt --key-file /root/key --alert-url-file /case/url
says "encrypted with the library's passphrase"
nas sh -ec 'cd /mnt/videos; mkdir Family; cp /case/video Family/honeymoon'

echo "== a second disk takes turns"
SETUP_OPTIONS='--user none --mirror /dev/disk/by-id/blue' nas_dialog 'see=to add' 'key=\n' 'see=take turns' 'key=y\n' \
    see=alerts 'key=\n' 'see=Format 1 blank' 'key=y\n'
refute grep 'no longer updated' "$WORK/out"
await "$PATIENCE_S" is_idle
equal "the mirrors" "$(nas_status '[.mirrors[] | [.destination, .completed_s > 0]] | sort | tojson')" \
    '[["/mnt/mirror",true],["/mnt/mirror2",true]]'
equal "older disks" "$(nas_status '[.mirrors[] | select(.has_newer_disk)] | length')" 1
for disk in /mnt/mirror{,2}; do refute nas mountpoint -q "$disk"; done
nas_setup
says 'nothing was changed'

echo "== a disk that is connected gets a run, and can then be unplugged"
nas cp /case/video /mnt/videos/Family/late
connect /mnt/mirror
last_notice | finds 'has completed its backup on the disk .*/mnt/mirror[.)].*You can unplug it'
refute nas mountpoint -q /mnt/mirror
nas mount /mnt/mirror
refute nas grep -ra -e honeymoon /mnt/mirror
nas vstackfs mirror --dry-run --json /mnt/videos /mnt/mirror | jq -e '.files == 2 and .copied == 0'

echo "== nobody is told to unplug a disk that is in use, or that a failed run was complete"
nas mv /root/key /root/moved
refute connect /mnt/mirror
last_notice | finds 'has NOT completed'
nas mv /root/moved /root/key
nas mount /mnt/mirror
nas systemd-run --quiet --unit holder -p Type=notify -p NotifyAccess=all sh -c 'cd /mnt/mirror && systemd-notify --ready && exec sleep infinity'
connect /mnt/mirror
last_notice | finds 'has completed.*do not unplug it'
nas systemctl stop holder

echo "== a disk that is away is no fault"
nas rm "$(nas findmnt --fstab --evaluate -no SOURCE /mnt/mirror2)"
nas systemctl start vstack-mirror@main
nas journalctl -u vstack-mirror@main | finds 'not connected'
equal "failures" "$(nas_status '[.mirrors[].failure // empty] | length')" 0
nas udevadm

echo "== a new system disk continues both"
await "$PATIENCE_S" nas grep -rqa turn-mirror /var/lib/vstack/meta
nas_install reinstalled
nas install -m 600 /case/password /root/key
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
nas vstackfs recover --yes --key-file /root/key
nas_setup --key-file /root/key --alert-url-file /case/url
refute grep 'kept.*mirror' "$WORK/out"
nas vstackfs gc --yes
for disk in /mnt/mirror{,2}; do
    connect "$disk"
    last_notice | finds "has completed its backup .*($disk)"
done
equal "mirrors" "$(nas_status '.mirrors | length')" 2

echo "== and one of them, while the other is away"
all_disks=$VSTACK_TEST_DISKS away=$(nas lsblk -npo PKNAME "$(nas findmnt --fstab --evaluate -no SOURCE /mnt/mirror)")
VSTACK_TEST_DISKS=$(xargs -n 1 <<<"$all_disks" | grep -vxF "$away" | xargs)
nas_install third
nas install -m 600 /case/password /root/key
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
nas vstackfs recover --yes --key-file /root/key
nas_setup --key-file /root/key --alert-url-file /case/url --mirror /mnt/mirror
says 'mirror disk is absent'
equal timers "$(nas sh -c 'cd /etc/systemd/system/timers.target.wants; echo vstack-mirror*')" vstack-mirror@main.timer
nas vstackfs gc --yes
nas xfs_io -c 'label -s blue' /mnt/mirror
connect /mnt/mirror
last_notice | finds -F "has completed its backup on the disk blue (/mnt/mirror)"
VSTACK_TEST_DISKS=$all_disks
nas_plug_disks
nas_setup --mirror "$away" --take-turns
await "$PATIENCE_S" is_idle
connect /mnt/mirror2
equal "mirrors" "$(nas_status '[.mirrors[].destination] | sort | join(" ")')" '/mnt/mirror /mnt/mirror2'

echo "== a bucket"
nas sh -c 'umask 077; printf "[default]\naws_access_key_id = testkey\naws_secret_access_key = testsecret\n" >/root/s3-keys; mkdir /root/s3'
nas systemd-run --quiet python3 /case/s3_server.py --id s3 --listen 127.0.0.1:9000 --data /root/s3
await "$PATIENCE_S" nas curl -s http://127.0.0.1:9000
exits 1 nas_setup --offsite /mnt/elsewhere
says 'needs s3://'
exits 1 nas_setup --offsite s3://missing/videos --endpoint http://127.0.0.1:9000 --credentials /root/s3-keys
refute nas systemctl is-enabled vstack-mirror@offsite.timer
nas_setup --offsite s3://films/videos --endpoint http://127.0.0.1:9000 --credentials /root/s3-keys
says 'Recovery sheet'
await "$PATIENCE_S" is_idle
nas_status '.mirrors[] | select(.destination == "s3://films/videos") | .completed_s > 0'
nas systemctl is-enabled vstack-mirror@offsite.timer
nas_setup --offsite s3://films/videos
says 'nothing was changed'

echo "== all of them end"
nas_setup --offsite none --mirror none
equal "mirrors" "$(nas_status '.mirrors | length')" 0
refute nas sh -c 'ls /etc/systemd/system/timers.target.wants/vstack-mirror*'

echo "== a disk that cannot hold everything"
new_disk small
mkfs.ext4 -q -L vstack "$DISKS/small" 24M
nas_plug_disks
nas_setup --plain --mirror /dev/disk/by-id/small
await "$PATIENCE_S" is_idle
nas bash -ec 'cd /mnt/videos; mkdir "Movies, old"; tee "Movies, old"/{1..6} </case/video >/dev/null'
SETUP_OPTIONS='--user none' nas_dialog 'see=nightly mirror' 'key=\n' 'see=get no backup' 'key=3\n' 'see=get no backup' 'key=1\n' \
    see=alerts 'key=\n' 'see=Set this up' 'key=y\n'
says 'Movies, old gets no backup'
nas systemctl start vstack-mirror@main
nas sh -c 'cmp /case/video /mnt/mirror3/Family/honeymoon && rmdir "/mnt/mirror3/Movies, old"'
