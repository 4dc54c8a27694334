#!/usr/bin/env bash
# vstackfs mirror without privileges, with read-only files, to a disk that fills up, and with the rate limit.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts a small disk, and acts as another user"

top=$(mktemp -d /tmp/vstack-e2e.XXXXXX)
at_exit() {
    force_umount "$top/disk"
    ! is_mounted || force_umount "$MNT"
    rm -rf --one-file-system "$top"
}
chmod 755 "$top"
MNT=$top/videos usb=$top/disk
mkdir "$MNT" "$usb"
cp "$VSTACKFS" "$top/vstackfs"
mount -t tmpfs -o "size=3m,uid=$NOBODY,gid=$NOBODY" tmpfs "$usb"
if ! setfattr -n user.probe -v 1 "$usb" 2>/dev/null; then # before Linux 6.6
    umount "$usb"
    mke2fs -q -t ext4 -O ^has_journal -m 0 -E "root_owner=$NOBODY:$NOBODY" "$WORK/image" 3m
    mount -o loop "$WORK/image" "$usb" || skip "needs a tmpfs with extended attributes, or a loop device"
fi
vs_mount -o allow_other
mirror() {
    as_nobody "$top/vstackfs" mirror --json "$@" "$MNT" "$usb" >"$WORK/report" 2>>"$CASE_DIR/said"
}
report() {
    jq -c "$1" "$WORK/report"
}

mkdir "$MNT/locked"
make_bytes "$MNT/locked/video" $((2 * MIB))
setfattr -n user.note -v first "$MNT/locked/video"
chown -R "$NOBODY:$NOBODY" "$MNT/locked"
chown "$NOBODY:$NOBODY" "$MNT"
chmod -R a-w "$MNT/locked"
began_us=${EPOCHREALTIME/./}
mirror --bwlimit 2M
at_least "microseconds for 2 MiB at 2 MiB/s" $((${EPOCHREALTIME/./} - began_us)) 1000000

mv "$MNT/locked" "$MNT/renamed"
setfattr -n user.note -v second "$MNT/renamed/video"
mirror
equal "copied and renamed" "$(report '[.copied, .renamed]')" '[0,1]'
equal "the attribute" "$(getfattr --absolute-names --only-values -n user.note "$usb/renamed/video")" second
equal "the modes" "$(stat -c %a "$usb/renamed" "$usb/renamed/video")" $'555\n444'
absent "$usb/locked"

# The kept file takes the space that the next one needs, until it expires.
rm -r "$MNT/renamed"
mirror
make_bytes "$MNT/next" $((2 * MIB))
chown "$NOBODY:$NOBODY" "$MNT/next"
refute mirror
equal "the failure" "$(report '.failed[0].reason | test("No space")')" true
absent "$usb/next"
mv "$usb"/.vstackfs-mirror/kept/* "$usb/.vstackfs-mirror/kept/2001-01-01T000000Z-3"
mirror
same "$MNT/next" "$usb/next"
vs_umount
