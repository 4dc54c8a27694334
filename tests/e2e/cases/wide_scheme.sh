#!/usr/bin/env bash
# rs:10+2 on twelve disks: df -v offers it, its command converts the library, and files survive the loss of two
# disks, their repair, and a salvage from ten.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"

at_exit() {
    unmount_small_disks "$CASE_DIR"/d[0-9]*
}
# The few bytes of the metadata snapshot do not count.
only_scheme_is() {
    status_is '[.space.forms[] | select(.bytes > 65536).redundancy] | join(" ")' "$1"
}
# lose_disks NUMBER...: while unmounted, so that the cache does not hide the loss.
lose_disks() {
    local number
    await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
    vs_umount
    for number; do find "$CASE_DIR/d$number" -mindepth 1 -delete; done
}

disks=()
for i in {1..12}; do
    small_disk "$CASE_DIR/d$i" 192M
    disks+=(--disk "$CASE_DIR/d$i")
done
make_bytes "$WORK/old" $((2 * CHUNK + 4321))
make_bytes "$WORK/new" $((CHUNK + 77))
vs_mount "${disks[@]}"
cp "$WORK/old" "$MNT/"
await "$PATIENCE_S" only_scheme_is rs:3+2

vs df -v "$MNT" | tee "$CASE_DIR/offer"
finds -E '^rs:3\+2 .* 0 B +3 +0\.0 % +4\.5 %  \(now\)$' "$CASE_DIR/offer"
finds -E '^rs:10\+2 .* 3\.7 MiB +10 +0\.0 % +100\.0 %$' "$CASE_DIR/offer"
vs df --json "$MNT" >"$CASE_DIR/before"
read -ra command < <(sed -n 's/^to convert: vstackfs //p' "$CASE_DIR/offer")
vs "${command[@]}"
await "$PATIENCE_S" only_scheme_is rs:10+2
equal "the size on disk, in percent of the file" $((($(vattr "$MNT/old" stored_bytes) * 100) / $(stat -c %s "$WORK/old"))) 120
vs df --json "$MNT" >"$CASE_DIR/after"
equal "the saving and the capacity, in percent of the offer" \
    "$(jq -sr '.[0].schemes[-1] as $offer | [(.[0].stored_bytes - .[1].stored_bytes) / $offer.saved_bytes,
        (.[1].room_bytes + .[1].file_bytes) / $offer.capacity_bytes] | map(. * 10 | round * 10) | join(" ")' \
        "$CASE_DIR/before" "$CASE_DIR/after")" "100 100"
vs df -v "$MNT" >"$CASE_DIR/offer"
refute grep 'to convert' "$CASE_DIR/offer"

vs redundancy config day_bytes=0 --mount "$MNT" # Nothing is converted from here on.
cp "$WORK/new" "$MNT/"
equal "the scheme of a new file" "$(vattr "$MNT/new" stored_as)" rs:10+2
await "$PATIENCE_S" status_is '"\(.state) \(.new_files_stored_as) \(.tolerates.disks)"' "ok rs:10+2 2"

lose_disks 3 8
vs_mount
reads_back "without two disks"
await "$PATIENCE_S" advice_matches '[Nn]o spare disk'
for i in 3 8; do vs node replace "n$i" "$CASE_DIR/d$i" --mount "$MNT"; done
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "ok 2"
await "$PATIENCE_S" only_scheme_is rs:10+2

# Ten disks are left, two of which were rebuilt.
lose_disks 1 12
rm -r "$DATA"
from=()
for i in {2..11}; do from+=(--from "$CASE_DIR/d$i"); done
vs salvage "${from[@]}" --into "$DATA/meta" >"$CASE_DIR/salvage.out" || last_moment "$CASE_DIR/salvage.out"
vs_mount "${disks[@]:2:20}"
reads_back "after the salvage"
vs redundancy config --mount "$MNT" | finds '^cold=rs:10+2 '
