#!/usr/bin/env bash
# A disk degrades step by step: its SMART counters grow, then it reports its own failure. Status, nodes, metrics and alerts
# name it, and its data moves only when the setting, the space and the other disks allow that.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../smart_lib.sh"

at_exit() {
    unmount_small_disks "$CASE_DIR"/disk?
}
node_has() {
    status_is ".nodes[] | select(.id == \"$1\") | $2" "$3"
}
stays_up() { # NODE
    run_workers
    node_has "$1" .state up || fail "$1 is being drained"
}

DISKS=()
for n in 1 2 3 4 5 6; do smart_disk "$CASE_DIR/disk$n"; done
for n in 1 2 3 4 5; do DISKS+=(--disk "$CASE_DIR/disk$n"); done
printf '#!/bin/sh\ncat >>"%s"\n' "$WORK/alerts" >"$WORK/alert" && chmod +x "$WORK/alert"
vs_mount "${DISKS[@]}"
make_bytes "$WORK/video" $((2 * CHUNK))
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" status_is .state ok
vs nodes --mount "$MNT" | finds -E "^n2 +$(smart_device "$CASE_DIR/disk2") +Test 1G +SN-disk2 +35 C +-$"

# ---- growth warns, also if it happened while nothing ran, and can be acknowledged ----
vs_umount
smart_report "$CASE_DIR/disk2" 10 true
vs_mount --alert-command "$WORK/alert" --alert-interval 1
await "$PATIENCE_S" status_is .cause disk_failing
vs_status .advice | finds -F "n2 may be failing ($CASE_DIR/disk2, Test 1G, serial SN-disk2). Its reallocated sectors have grown from 2 to 10"
finds -E '^vstack_mount_store_failing\{store="n2",.*serial="SN-disk2"\} 1$' <"$MNT/.vstack/metrics"
await "$PATIENCE_S" grep -qs SN-disk2 "$WORK/alerts"
cured_at_once disk_failing acknowledge
await "$PATIENCE_S" status_is .state ok
refute vs node acknowledge n9 --mount "$MNT"
vs_remount
await "$PATIENCE_S" status_is .state ok

# ---- a failed disk is drained only if another one can take its data, and the setting allows it ----
smart_report "$CASE_DIR/disk2" 10 false
await "$PATIENCE_S" node_has n2 .smart_failed true
stays_up n2
vs redundancy config drain_failing=no --mount "$MNT" >/dev/null
vs node add "$CASE_DIR/disk6" --mount "$MNT"
vs_remount
stays_up n2
vs redundancy config drain_failing=yes --mount "$MNT" >/dev/null
await "$PATIENCE_S" advice_matches 'It has been drained'
node_has n2 .state draining
same "$WORK/video" "$MNT/video"

# ---- a disk that has died is still identified ----
cured_at_once disk_failing remove
await "$PATIENCE_S" status_is .state ok
rm "$CASE_DIR/disk3/store.id"
await "$PATIENCE_S" advice_matches 'n3 is down \(.*SN-disk3\)'
vs_umount
umount "$CASE_DIR/disk3"
vs_mount
advice_matches 'n3 is down \(.*/disk3, Test 1G, serial SN-disk3\)'
