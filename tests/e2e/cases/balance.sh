#!/usr/bin/env bash
# A disk that was added fills up by itself until all disks hold the same, also when the mount is killed on
# the way. Films stay byte-exact, and then nothing moves any more.
. "$(dirname "$0")/../lib.sh"

# Whole files move, so each must be small against 5 % of a disk.
for i in $(seq 80); do make_bytes "$WORK/video$i.bin" $((CHUNK / 2 + i)); done

vs_mount
cp "$WORK"/* "$MNT/"
mkdir "$CASE_DIR/disk6"
vs node add "$CASE_DIR/disk6" --mount "$MNT"
await 60 status_is '.repair.chunks_moved > 0' true
vs_kill9
vs_mount
await 60 status_is "$EQUALLY_FULL" true
reads_back "all disks hold the same"
equal "state" "$(vs_status '"\(.state) \(.chunks_degraded)"')" "ok 0"
vs_remount
finally_is .repair.state idle
equal "moves after that" "$(vs_status .repair.chunks_moved)" 0

# So does one that a mount is given by an option.
mkdir "$CASE_DIR/disk7"
vs_umount
vs_mount --disk "$CASE_DIR/disk7"
finds '1 new disk was added' <"$CASE_DIR/vstackfs.out" || fail "nothing is said of the new disk"
await 60 status_is "(.nodes | length == 7) and $EQUALLY_FULL" true
reads_back "a seventh disk holds the same"

# Any two disks may still be lost.
vs_umount
mv "$CASE_DIR/disk6" "$CASE_DIR/gone6"
mv "$DATA/nodes/n1" "$CASE_DIR/gone1"
vs_mount --repair-after 3600
reads_back "two disks lost"
