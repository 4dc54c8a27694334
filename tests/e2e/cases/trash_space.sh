#!/usr/bin/env bash
# The trash counts as free space and yields to new data, the oldest first. What is held does not: writers get ENOSPC.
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

# A recorder keeps four clips, and writes twice as much as the nodes can hold.
clips=$((empty_mib / 4))
for n in $(seq "$clips"); do
    rm -f "$MNT/clip$((n - 4))"
    cp "$WORK/clip" "$MNT/clip$n"
done
await_full_redundancy
equal "the trash has the newest deletions" "$(trash ls --json | jq -r '[.entries[].path] | join(" ")')" \
    "$(seq -f 'clip%g' $((clips - 3 - $(vs_status .trash.files))) $((clips - 4)) | xargs)"
at_least "files in the trash" "$(vs_status .trash.files)" 1
vs_refused "could not be made" trash restore "$MNT/clip1"
trash restore "$MNT/clip$((clips - 4))" >/dev/null
same "$WORK/clip" "$MNT/clip$((clips - 4))"
before_mib=$(free_mib)
rm "$MNT"/clip*
at_least "MiB that df has gained by the deletion of 40" $(($(free_mib) - before_mib)) 32
trash empty >/dev/null
await_stored 0

# A mass deletion is held.
head -c $((2 * MIB)) "$WORK/clip" >"$WORK/old"
touch -d '1 year ago' "$WORK/old"
for n in $(seq 24); do cp -p "$WORK/old" "$MNT/old$n"; done
rm "$MNT"/old*
status_is .trash.held_files 24
for _ in $(seq $(((empty_mib - 24) / 8))); do cat "$WORK/clip"; done >"$WORK/large"
no_space cp "$WORK/large" "$MNT/large.part"
rm "$MNT/large.part"
status_is .trash.held_files 24
trash restore "$MNT/old1" >/dev/null
same "$WORK/old" "$MNT/old1"
await_stored $((48 * MIB))
trash release >/dev/null
cp "$WORK/large" "$MNT/large"
same "$WORK/large" "$MNT/large"
