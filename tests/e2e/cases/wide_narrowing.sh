#!/usr/bin/env bash
# rs:10+2 on twelve disks: larger chunks; one data fragment fewer for each disk that is away, full or removed; status
# and df say so; and the chunks are widened when the disks return. `vstackfs plan` agrees with df.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"

at_exit() {
    unmount_small_disks "$CASE_DIR"/d[0-9]*
}
stored_as() {
    [ "$(vattr "$MNT/$1" stored_as)" = "$2" ]
}
# write NAME SCHEME: status announces the scheme, and a new file gets it.
write() {
    await "$PATIENCE_S" status_is .new_files_stored_as "$2"
    make_bytes "$WORK/$1" $((MIB + RANDOM))
    cp "$WORK/$1" "$MNT/"
    equal "the scheme of $1" "$(vattr "$MNT/$1" stored_as)" "$2"
}
# take_away NUMBER...
take_away() {
    local number
    vs_umount
    for number; do mv "$CASE_DIR/d$number/node" "$CASE_DIR/d$number/away"; done
    vs_mount --repair-after 3600
}

disks=()
for i in {1..12}; do
    small_disk "$CASE_DIR/d$i" 192M
    mkdir "$CASE_DIR/d$i/node"
    disks+=(--disk "$CASE_DIR/d$i/node")
done

# ---- plan ----------------------------------------------------------------------------------------

vs plan 12x20T --data 120T | tee "$CASE_DIR/plan"
finds -E '^rs:10\+2 +172\.8 TiB +2 +no +0\.0 % +10 .* yes$' "$CASE_DIR/plan"
finds '^to use it: vstackfs redundancy config cold=rs:4+2$' "$CASE_DIR/plan"
refute vs plan 20T "$CASE_DIR/missing"
vs plan --json "$CASE_DIR"/d{1..12} >"$CASE_DIR/directories"
equal "disks" "$(jq -r '"\(.disks) \(.recommended) \(.schemes[0].survives)"' "$CASE_DIR/directories")" "12 rs:3+2 2"
equal "five directories on one disk" "$(vs plan --json "$CASE_DIR"/d1{,,,,} | jq -r '"\(.disks) \(.schemes[0].survives)"')" "1 0"

vs_mount "${disks[@]}"
by_df=$(vs df --json "$MNT" | jq '.schemes[-1].capacity_bytes')
for input in "$(cat "$CASE_DIR/directories")" "$(vs plan --json "$MNT")"; do
    planned=$(jq '.schemes[] | select(.redundancy == "rs:10+2").capacity_bytes' <<<"$input")
    at_least "the planned capacity" "$planned" $((by_df * 98 / 100))
    at_most "the planned capacity" "$planned" $((by_df * 102 / 100))
done
equal "with one more disk" "$(vs plan --json "$MNT" 1G | jq .disks)" 13
refute vs plan "$MNT" "$CASE_DIR/d1"
read -ra command < <(vs plan "$MNT" --data "$((by_df * 99 / 100000))K" | sed -n 's/^to use it: vstackfs //p')
vs "${command[@]}" | finds '^cold=rs:10+2 '
vs plan "$MNT" | finds '^rs:10+2 .*(now)$'

# ---- larger chunks -------------------------------------------------------------------------------

make_bytes "$WORK/large" $((4 * CHUNK + 1))
cp "$WORK/large" "$(make_video mkv)" "$MNT/"
equal "chunks of 8 MiB" "$(vattr "$MNT/large" chunks)" 3
video_name=$(basename "$(make_video mkv)")
same "$(make_video mkv)" "$MNT/$video_name"
at_most "chunks of the video" "$(vattr "$MNT/$video_name" chunks)" $(($(stat -c %s "$MNT/$video_name") / CHUNK))
rm "$MNT/$video_name"
vs trash empty --mount "$MNT"

# ---- disks are away ------------------------------------------------------------------------------

take_away 3
write one rs:9+2
equal "the space for videos, in elevenths of the free space" \
    "$(vs_status '(.space.room_bytes - .trash.bytes) * 11 / .space.free_bytes | round')" 9
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "degraded 1"
refute vs plan "$MNT"
take_away 8
write two rs:8+2
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "degraded 0"
reads_back "without two disks"
take_away 1 2 4 5
write six rs:4+2
same "$WORK/six" "$MNT/six"

for i in 1 2 3 4 5 8; do mv "$CASE_DIR/d$i/away" "$CASE_DIR/d$i/node"; done
for name in one two six; do await "$PATIENCE_S" stored_as $name rs:10+2; done
await "$PATIENCE_S" status_is '"\(.state) \(.new_files_stored_as) \(.tolerates.disks)"' "ok rs:10+2 2"

# ---- a disk is removed for good ------------------------------------------------------------------

take_away 12
vs node remove n12 --mount "$MNT"
write removed rs:9+2
for name in large one two six; do await "$PATIENCE_S" stored_as $name rs:9+2; done
await "$PATIENCE_S" status_is '"\(.state) \(.tolerates.disks)"' "ok 2"

# ---- a disk is full ------------------------------------------------------------------------------

vs_umount
fill_disk "$CASE_DIR/d5"
vs_mount
make_bytes "$WORK/full" $((2 * CHUNK))
await "$PATIENCE_S" status_is .new_files_stored_as rs:8+2
cp "$WORK/full" "$MNT/"
stored_as full rs:8+2
vs_remount
reads_back "at the end"
