#!/usr/bin/env bash
# Bits that rot on the disks of a mount are found and healed while nobody reads the films.
. "$(dirname "$0")/../lib.sh"

FLIP_EVERY=${FLIP_EVERY:-5000} # bytes; so 11,000 bits are flipped, at least one in each block of 64 KiB

make_bytes "$WORK/noise.bin" $((9 * CHUNK + 4321))
cp "$(make_video mkv)" "$WORK/film.mkv"

vs_mount
cp "$WORK"/* "$MNT/inbox/"
vs_umount
for n in 2 4; do
    "$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n$n" "$FLIP_EVERY" $n
    rm -f "$DATA/nodes/n$n/scrub" # begin a new pass, which is due every 14 days
done >"$CASE_DIR/damage.log"
began=$(date +%s)
vs_mount
finally_is "[.nodes[] | select(.id == \"n2\" or .id == \"n4\") | .verified_s >= $began] | all" true
finally_is '.repair.chunks_healed > 0 and .repair.state == "idle" and .bad_fragments == 0' true
vs_umount

# So any two other stores may be lost now.
mv "$DATA/nodes/n1" "$DATA/nodes/n3" "$CASE_DIR/"
vs_mount
reads_back "healed by a scrub, then two stores lost"
