#!/usr/bin/env bash
# Setup says what it will not use, and what it waits for. The unit reports a start that it refuses. Jellyfin starts without the package.
. "$(dirname "$0")/../nas_lib.sh"
new_disk large 12T
new_disk small 120G
new_disk zero 0
new_disk member
dd if=/dev/urandom of="$DISKS/member.img" bs=1M seek=129 count=1 conv=notrunc status=none
nas_install nas
device_of() { readlink "$DISKS/$1"; }

echo "== the list and the plan"
cat >"$WORK/second" <<'END'
systemd-run --quiet --unit second -E VSTACK_TEST_DISKS= -p StandardError=file:/case/second.err vstackfs setup --yes
until grep -qs 'Waiting for another vstackfs command' /case/second.err; do sleep 0.1; done
END
exits 1 nas_dialog 'see=library [1-2]' "run=timeout $PATIENCE_S sh /case/second" 'key=\n' see=Encrypt 'key=\n' see=alerts 'key=none\n' \
    see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=Format 2 blank' 'key=\n'
says "$(device_of member) +not blank: data at 129 MiB"
says "$(device_of zero) +unsupported: size 0"
says "99 % of $(device_of large) stays unused"
refute grep "of $(device_of small) stays" "$WORK/out"
finds 'Waiting for another' "$WORK/second.err"
await "$PATIENCE_S" grep -q 'name each disk\|no disk is blank' "$WORK/second.err"

echo "== Docker has made a folder in the mount point"
nas mkdir -p /mnt/videos/Movies
nas_setup --disk /dev/disk/by-id/small --alert-url-file /case/url
refute grep 'stays unused' "$WORK/out"

echo "== Jellyfin starts after the package is removed, and waits for the library again when it is back"
nas sh -c 'printf "[Service]\nType=oneshot\nExecStart=true\n" >/etc/systemd/system/jellyfin.service'
nas dpkg --force-depends -r vstack
nas systemctl start jellyfin
nas dpkg --force-depends -i /case/vstack.deb
nas systemctl show -P Requires jellyfin | finds -w vstackfs.service
nas systemctl start vstackfs

echo "== the unit finds no metadata"
nas sh -ec 'systemctl stop vstackfs; mv /var/lib/vstack /var/lib/aside; systemctl start --no-block vstackfs'
has_restarted() { [ "$(nas systemctl show -P NRestarts vstackfs)" -ge 2 ]; }
await "$PATIENCE_S" has_restarted
jq -r 'select(.cause == "not_mounted") | .advice' "$WORK/posts" >"$WORK/out"
says 'vstackfs recover'
equal alerts "$(wc -l <"$WORK/out")" 1
