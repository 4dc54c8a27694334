#!/usr/bin/env bash
# `node replace` refuses to lose files before it erases or formats the new disk, not afterwards.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
at_exit() { detach_disks; }
private_system

vs_mount
make_bytes "$MNT/video" 300000
vs_umount
rm -r "$DATA"/nodes/n[123]
vs_mount
new_disk new
before=$(changes_of new)
vs_refused 'may be lost without n1: video' node replace n1 "$DISKS/new" --yes --mount "$MNT"
vs_refused 'n4 is up and holds data' node replace n4 "$DISKS/new" --yes --mount "$MNT"
equal "sectors written and discarded" "$(changes_of new)" "$before"
new_disk used
mkfs.ext4 -q "$DISKS/used"
give_serial used USED-0001
before=$(changes_of used)
PATH=$WORK/bin:$PATH refute "$ROOT/tests/e2e/terminal.py" "log=$WORK/out" 'see=may be lost without n1' -- "$VSTACKFS" node replace n1 "$DISKS/used" --mount "$MNT"
finds 'may be lost without n1' <"$WORK/out"
refute grep 'serial number' "$WORK/out"
equal "sectors of the used disk" "$(changes_of used)" "$before"
vs node replace n1 "$DISKS/new" --yes --give-up-files --mount "$MNT" | finds 'n1 is now empty'
