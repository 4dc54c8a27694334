#!/usr/bin/env bash
# What a lost disk held is made again on the others, without anybody asking, while films are read; then
# any two disks may be lost again. A disk that comes back, or a new one in its place, is used.
. "$(dirname "$0")/../lib.sh"

DISKS=()
for n in 1 2 3 4 5 6; do
    mkdir -p "$CASE_DIR/disk$n"
    DISKS+=(--disk "$CASE_DIR/disk$n")
done
make_bytes "$WORK/noise.bin" $((9 * CHUNK + 4321))
make_bytes "$WORK/just.bin" $((INLINE + 1))
cp "$(make_video mkv)" "$WORK/film.mkv"

vs_mount "${DISKS[@]}" --repair-after 1
cp "$WORK"/* "$MNT/inbox/"
equal "at first" "$(vs_status '"\(.chunks_degraded) \(.repair.chunks_healed)"')" "0 0"
vs_umount

# advises PATTERN: the first sentence of the status says what happens, and what a person must do.
advises() {
    vs_status .advice | finds -E "$1"
}

# One disk of six is gone: the sixth takes its place.
mv "$CASE_DIR/disk2" "$CASE_DIR/away"
vs_mount --repair-after 3600
await 30 advises '^Disk n2 is down .* rebuilt on the other disks unless it is back within [0-9]+ minutes'
vs_umount
vs_mount --repair-after 1
reads_back "while it is repaired"
await 60 status_is .chunks_degraded 0
await 30 advises 'their full redundancy. If it was unplugged.*vstackfs node remove n2'
vs_umount

# So two more may go.
mv "$CASE_DIR/disk1" "$CASE_DIR/gone1"
mv "$CASE_DIR/disk5" "$CASE_DIR/gone5"
vs_mount --repair-after 1
reads_back "three disks lost, one after the other"
await 60 status_is '.repair.chunks_waiting > 0' true # no disk can take what is missing
equal "nothing is lost" "$(vs_status .chunks_lost)" 0
await 30 advises 'No spare disk can take the missing data.* mount it again'
equal "the outlook of top and the page" "$(vs_status .repair.outlook)" "no spare disk can take the missing data"
vs top --once --mount "$MNT" | finds '^repair .*; no spare disk can take the missing data$'

# A new disk in the place of a lost one is filled.
mkdir "$CASE_DIR/new1"
"$VSTACKFS" node replace n1 "$CASE_DIR/new1" --mount "$MNT"
await 60 status_is '.nodes[] | select(.id == "n1") | .fragments > 0' true
vs_umount

# What comes back is not refilled: it keeps what is still named, and gives up the rest.
mv "$CASE_DIR/away" "$CASE_DIR/disk2"
mv "$CASE_DIR/gone5" "$CASE_DIR/disk5"
vs_mount --repair-after 1
await 60 status_is '"\(.state) \(.chunks_degraded)"' "ok 0"
reads_back "all disks back"
vs_umount
for pair in "new1 disk3" "disk2 disk6" "disk4 disk5"; do
    for d in $pair; do mv "$CASE_DIR/$d" "$CASE_DIR/$d.off"; done
    vs_mount --repair-after 3600
    reads_back "without $pair"
    vs_umount
    for d in $pair; do mv "$CASE_DIR/$d.off" "$CASE_DIR/$d"; done
done
