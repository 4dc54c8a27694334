#!/usr/bin/env bash
# The trash counts as free space and yields to new data, the oldest first. New last copies do not: writers get ENOSPC.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

disks=()
for n in 1 2 3 4 5; do
    small_disk "$CASE_DIR/d$n" 40M
    disks+=(--disk "$CASE_DIR/d$n")
done
at_exit() {
    ! is_mounted || vs_umount
    umount "$CASE_DIR"/d[1-5]
}
vs_mount "${disks[@]}" --superblock-size 64M
free_mib() {
    df --output=avail -BM "$MNT" | tr -dc 0-9
}
make_bytes "$WORK/clip" $((8 * MIB))
empty_mib=$(free_mib)
has_free_mib() {
    [ "$(free_mib)" -ge "$1" ]
}

# A recorder keeps two clips, and writes twice as much as the nodes can hold.
clips=$((empty_mib / 4))
for n in $(seq "$clips"); do
    rm -f "$MNT/clip$((n - 2))"
    cp "$WORK/clip" "$MNT/clip$n"
    [ "$n" -ne 4 ] || equal "the trash while there is space" "$(trashed)" "deleted:clip1 deleted:clip2"
done
await_full_redundancy
same "$WORK/clip" "$MNT/clip$clips"
mapfile -t kept < <(trash ls --json | jq -r '.entries[].path')
equal "the trash has the newest deletions" "${kept[*]}" \
    "$(seq -f 'clip%g' $((clips - 1 - ${#kept[@]})) $((clips - 2)) | xargs)"
timely at_least "files in the trash" ${#kept[@]} 1 # More yields if freed space arrives late.
vs_refused "could not be made" trash restore "$MNT/clip1"
rm "$MNT"/clip*
await "$PATIENCE_S" has_free_mib $((empty_mib - 12))
trash empty >/dev/null
await_stored 0

# Last copies stay, and still count as free space, so that a job that deletes by df stops.
head -c $((2 * MIB)) "$WORK/clip" >"$WORK/old"
touch -d '1 year ago' "$WORK/old"
for n in $(seq 24); do cp -p "$WORK/old" "$MNT/old$n"; done
rm "$MNT"/old*
is_nothing_used() { [ "$(df --output=used "$MNT" | tail -n 1)" -eq 0 ]; }
await "$PATIENCE_S" is_nothing_used # A record of the metadata log counts while it is being stored.
await "$PATIENCE_S" has_free_mib $((empty_mib - 12))
for _ in $(seq $(((empty_mib - 24) / 8))); do cat "$WORK/clip"; done >"$WORK/large"
no_space cp "$WORK/large" "$MNT/large.part"
rm "$MNT/large.part"
status_is .trash.files 24
trash restore "$MNT/old1" >/dev/null
same "$WORK/old" "$MNT/old1"
await_stored $((48 * MIB))
trash empty >/dev/null
cp "$WORK/large" "$MNT/large"
same "$WORK/large" "$MNT/large"

# What an archive holds is used space, at once and after a restart, also beside other trash.
rm "$MNT/large" "$MNT/old1"
trash empty >/dev/null
await_stored 0
mkdir "$MNT/archive"
trash policy "$MNT/archive" hold >/dev/null
uses_mib() { [ $(($(df --output=used -B1 "$MNT" | tail -n 1) / MIB)) -eq "$1" ]; }
cp "$WORK/clip" "$MNT/archive/clip"
for n in $(seq 24); do cp -p "$WORK/old" "$MNT/old$n"; done
rm "$MNT/archive/clip"
uses_mib 56 || fail "df: $(df "$MNT")"
vs_umount
vs_mount "${disks[@]}"
rm "$MNT"/old*
status_is '"\(.trash.held_files) \(.space.archive_trash_bytes)"' "1 $((8 * MIB))"
vs df "$MNT" | finds '1 held'
await "$PATIENCE_S" uses_mib 8
[ "$(free_mib)" -le $((empty_mib - 8)) ] || fail "df counts the archive's trash as free: $(df "$MNT")"
trash release "$MNT/archive" >/dev/null
await "$PATIENCE_S" uses_mib 0
