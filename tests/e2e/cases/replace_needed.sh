#!/usr/bin/env bash
# `node replace` refuses to lose files before it formats the new disk, not afterwards.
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
equal "sectors written and discarded" "$(changes_of new)" "$before"
vs node replace n1 "$DISKS/new" --yes --give-up-files --mount "$MNT" | finds 'n1 is now empty'
