#!/usr/bin/env bash
# Disks of 20, 20, 20, 4 and 4 units hold at least 25 units, as df predicts. When the small disks are full, new chunks get a
# narrower scheme that still survives the loss of two disks, and that is neither degraded nor a task for repair.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts small file systems"

UNIT=$((${UNIT_MIB:-12} * MIB))
at_exit() {
    local n
    for n in 1 2 3 4 5; do
        while mountpoint -q "$CASE_DIR/d$n"; do umount -l "$CASE_DIR/d$n" || break; done
    done
}
disks=()
n=0
for units in 4 20 20 4 20; do
    n=$((n + 1))
    mkdir "$CASE_DIR/d$n"
    mount -t tmpfs -o size=$((units * UNIT * 100 / 95)) tmpfs "$CASE_DIR/d$n" # a node keeps 5 % free
    disks+=(--disk "$CASE_DIR/d$n")
done
available() {
    echo $(($(stat -f -c '%a * %S' "$MNT")))
}
has_free_space() {
    [ "$(available)" -ge $((4 * UNIT)) ]
}
is_full() {
    [ "$(available)" -le $((2 * UNIT)) ]
}

vs_mount "${disks[@]}"
predicted=$(available)
in_percent() {
    echo $(($1 * 100 / predicted))
}
reported=$(in_percent "$(vs df --json --mount "$MNT" | jq -e .room_bytes)")
at_least "vstackfs df, in % of df" "$reported" 99
at_most "vstackfs df, in % of df" "$reported" 101

make_bytes "$WORK/video" "$UNIT"
for n in $(seq 0 14); do cp "$WORK/video" "$MNT/video-$n"; done
await "$PATIENCE_S" status_is '"\(.state) \(.new_files_stored_as)"' "ok replicate:3"
cp "$WORK/video" "$MNT/deleted"
rm "$MNT/deleted"
cp "$WORK/video" "$MNT/video-15"
vs trash ls --mount "$MNT" | finds deleted || fail "the trash has yielded although the large disks have free space"
kept=16
while cp "$WORK/video" "$MNT/video-$kept" 2>"$CASE_DIR/error"; do kept=$((kept + 1)); done
finds 'No space left' <"$CASE_DIR/error" || fail "$(cat "$CASE_DIR/error")"
echo "predicted: $((predicted * 10 / UNIT)) tenths of a unit; stored: $kept units"
at_least "units that fit" "$kept" 25
at_least "what fits, in % of the prediction" "$(in_percent $((kept * UNIT)))" 88
at_most "what fits, in % of the prediction" "$(in_percent $((kept * UNIT)))" 100
await "$PATIENCE_S" is_full
equal "scheme of the first file" "$(vattr "$MNT/video-0" stored_as)" rs:3+2
equal "scheme of a late file" "$(vattr "$MNT/video-20" stored_as)" replicate:3

# Free space on the large disks alone is no reason to convert or move anything.
rm -f "$MNT/video-$kept" "$MNT"/video-2[1-9]
vs trash empty --mount "$MNT"
await "$PATIENCE_S" has_free_space
# Small files take the last blocks of the small disks, so that not even a copy of a manifest fits there.
make_bytes "$WORK/small" $((INLINE + 1))
await "$PATIENCE_S" cp "$WORK/small" "$MNT/small"
for n in $(seq 150); do cp "$WORK/small" "$MNT/small-$n"; done
vs_remount
finally_is '"\(.repair.state) \(.chunks_degraded) \(.tolerates.disks)"' "idle 0 2"
equal "chunks converted or moved" "$(vs_status '.repair | .chunks_recoded + .chunks_moved')" 0
equal "state of a late file" "$(vs_info "$MNT/video-20" .state)" "$(vs_info "$MNT/video-0" .state)"
refute grep -E 'repairing|rebalancing' "$DATA/vstackfs.log"

vs_umount
for n in 2 3; do mount -t tmpfs tmpfs "$CASE_DIR/d$n"; done # hides two large disks
vs_mount --repair-after 3600
for n in 0 10 15 20; do same "$WORK/video" "$MNT/video-$n"; done
vs_umount
umount "$CASE_DIR"/d{2,3}

# With two more disks the copies are converted.
mkdir "$CASE_DIR"/d{6,7}
vs_mount --disk "$CASE_DIR/d6" --disk "$CASE_DIR/d7"
is_converted() {
    [ "$(vattr "$MNT/video-20" stored_as)" = rs:3+2 ]
}
await "$PATIENCE_S" is_converted
same "$WORK/video" "$MNT/video-20"
vs_umount
