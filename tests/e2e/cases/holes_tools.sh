#!/usr/bin/env bash
# fallocate, st_blocks and SEEK_HOLE agree as on ext4, so rsync, cp and tar copy the same bytes with their options
# for holes and preallocation: into the library and the inbox, over old files, and from files that are still open.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts ext4"

plain=$CASE_DIR/plain
at_exit() { ! mountpoint -q "$plain" || umount "$plain"; }
mkdir "$plain"
truncate -s 128M "$CASE_DIR/ext4"
mkfs.ext4 -q -b 4096 "$CASE_DIR/ext4" || skip "mkfs.ext4 does not work here"
mount -o loop "$CASE_DIR/ext4" "$plain" 2>>"$CASE_DIR/said" || skip "no loop devices here"
vs_mount
"$ROOT/tests/e2e/holes_tools.py" "$WORK" "$plain" "$MNT" || fail "these results differ from ext4"

# rsync asks for the blocks right after it has preallocated. A restart may come in between.
exec {fd}>"$MNT/preallocated"
fallocate -l 1M "/dev/fd/$fd"
vs restart --mount "$MNT" >>"$CASE_DIR/said"
equal "blocks after a restart" "$(stat -c %b "$MNT/preallocated")" $((MIB / 512))
exec {fd}>&-
