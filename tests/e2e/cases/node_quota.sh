#!/usr/bin/env bash
# A node at its quota is a full disk, and never a failed one. Deleting frees space, and so does a higher quota.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

DISKS=("$CASE_DIR"/disk{1..3})
commit_disks() { for disk in "${DISKS[@]}"; do sync -f "$disk"; done; }
set_quota() { for disk in "${DISKS[@]}"; do btrfs -q qgroup limit "$1" "$disk/node"; done; }
upload() { dd if="$WORK/video" of="$MNT/$1" bs=1M conv=fsync status=none; }
fill_quota() {
    local n
    for n in $(seq 30); do upload "$1$n" 2>"$WORK/error" || break; done
    finds 'No space left' "$WORK/error" || fail "at the quota: $(cat "$WORK/error")"
    await "$PATIENCE_S" has_problem node_full
    equal "problems" "$(vs_status '[.problems[] | select(.state != "ok").cause] - ["log_stalled"] | join(" ")')" node_full
    equal "nodes" "$(vs_status '[.nodes[].state] | unique | join(" ")')" up
}

at_exit() { unmount_small_disks "${DISKS[@]}"; }
for disk in "${DISKS[@]}"; do
    small_disk "$disk" 1G btrfs
    btrfs -q quota enable "$disk"
    btrfs -q subvolume create "$disk/node"
done
set_quota 24M
make_bytes "$WORK/video" $((3 * MIB))
vs_mount --disk="$CASE_DIR"/disk{1..3}/node
fill_quota first
at_most "free bytes for df" "$(($(stat -f -c '%a * %S' "$MNT")))" $((4 * MIB))
same "$WORK/video" "$MNT/first1"

echo "== deleted files make space, also from the trash"
rm "$MNT"/first*
can_upload() { commit_disks && upload second; }
await "$PATIENCE_S" can_upload
same "$WORK/video" "$MNT/second"

echo "== a higher quota is noticed"
fill_quota third
cured_by node_full set_quota none
upload fourth
refute finds 'It is down\|read-only' "$DATA/vstackfs.log"
