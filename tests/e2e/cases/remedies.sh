#!/usr/bin/env bash
# Problems of a library on its own disks: each is produced, and goes when its remedy is pasted as printed. The paths need
# quotes, and a second mount makes --mount necessary. The causes that are missing here have their test in the case of their
# feature, or in verdict.sh.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
no_trash "deleted files must free their space"

need_root "it mounts small disks"
D="$CASE_DIR/Tom's disk" OTHER=$CASE_DIR/other
at_exit() {
    "$VSTACKFS" umount "$OTHER" 2>/dev/null
    unmount_small_disks "$D"? "$D"-away?
}
mount_empty_disk() { # NUMBER
    mkdir -p "$D$1"
    mount -t tmpfs -o size=300M disk "$D$1"
}
# add_proposed_disk CAUSE NUMBER
add_proposed_disk() {
    problems_of "$1" | finds -F "mount an empty disk at $D$2, and run:"
    mount_empty_disk "$2"
    paste_remedy "$1" 'node add'
}
status_text() {
    reported vs status --mount "$MNT"
}

mkdir "$OTHER" "$WORK/usb"
MNT=$OTHER DATA=$CASE_DIR/other-data vs_mount
disks=()
for n in 1 2 3 4 5; do
    mount_empty_disk $n
    disks+=(--disk "$D$n")
done
vs_mount "${disks[@]}" --repair-after 1
make_bytes "$WORK/video" $((CHUNK + 1))
mkdir "$MNT/Family films"
cp "$WORK/video" "$MNT/Family films/video"
await "$PATIENCE_S" status_is '"\(.state) \(.summary) \(.problems)"' 'ok all is well []'

echo "== two problems are two blocks, each with its command on a line of its own"
vs mirror --overdue 2s "$MNT/Family films" "$WORK/usb" >/dev/null
lose_disks "${D}3"/*
await "$PATIENCE_S" status_is '[.problems[].cause] | join(" ")' 'node_down mirror_overdue'
status_text >"$WORK/said"
equal "the first line" "$(head -n 1 "$WORK/said")" "$MNT: degraded: 2 problems; all files can be read"
finds -xF "! Disk n3 is down (${D}3)" "$WORK/said"
finds -xF "    $(remedy_of node_down replace)" "$WORK/said"
finds -xF "    vstackfs mirror '$MNT/Family films' $WORK/usb" "$WORK/said"
refute finds -iE 'chunk|score' "$WORK/said"
refute finds $'\033' "$WORK/said"
python3 "$ROOT/tests/e2e/terminal.py" $'see=\033[1;33m!\033[0m Disk n3' -- \
    bash -c '"$@"; [ $? -eq 3 ]' - "$VSTACKFS" status "$MNT"
vs top --once --mount "$MNT" | finds -x '! The mirror is overdue'
reported vs doctor "$MNT" | finds -F "fix:         If it was unplugged"

echo "== a mirror that is overdue"
before=$(vs_status '.mirrors[0].completed_s')
paste_remedy mirror_overdue '^vstackfs mirror [^-]'
at_least "the time of the last run" "$(vs_status '.mirrors[0].completed_s')" $((before + 2))
cured_at_once mirror_overdue forget

echo "== a failed disk is replaced at its own path"
await "$PATIENCE_S" umount "${D}3"
mount_empty_disk 3
cured_at_once node_down replace
await "$PATIENCE_S" status_is .state ok

echo "== reduced redundancy without a spare disk"
for n in 5 4 3; do # Three disks still allow a scheme that survives two failures.
    await "$PATIENCE_S" status_is .state ok
    lose_disks "$D$n"/*
    await "$PATIENCE_S" node_is n$n down
    vs node remove n$n --mount "$MNT"
    await "$PATIENCE_S" umount "$D$n"
done
await "$PATIENCE_S" remedy_of chunks_degraded 'node add'
cured_by chunks_degraded add_proposed_disk chunks_degraded 3
for n in 4 5; do
    mount_empty_disk $n
    vs node add "$D$n" --mount "$MNT"
done

echo "== every disk is being drained"
mapfile -t nodes < <(vs_status '.nodes[].id')
for node in "${nodes[@]}"; do
    vs node drain "$node" --mount "$MNT" | finds -F "vstackfs node remove $node --mount $MNT"
    node_is "$node" draining
done
cancel_drains() { while has_problem too_few_nodes >/dev/null; do paste_remedy too_few_nodes 'node use'; done; }
cured_by too_few_nodes cancel_drains
for node in "${nodes[@]}"; do vs node use "$node" --mount "$MNT"; done
await "$PATIENCE_S" status_is .state ok

echo "== files that cannot be read are named first, and a replacement is only the last resort"
for n in 1 2 3; do
    mount_empty_disk "-away$n"
    mv "$D$n"/* "$D-away$n"
done
await "$PATIENCE_S" status_is .summary '1 file cannot be read'
status_text >"$WORK/said"
finds -xF '  - Family films/video' "$WORK/said"
equal "the order of the remedies" "$(problems_of chunks_lost | jq -r '[.[].remedies[] | .action // "return"] | join(" ")')" "return give-up check"
refute finds -P 'node (replace|remove)(?!.* --give-up-files$)' "$WORK/said"
return_disks() { for n in 1 2 3; do umount -l "$D$n" && mount --bind "$D-away$n" "$D$n"; done; }
cured_by chunks_lost return_disks
await "$PATIENCE_S" status_is .state ok
same "$WORK/video" "$MNT/Family films/video"

echo "== full disks, and low space"
fallocate -l 200M "${D}2/filler"
cured_by node_full rm "${D}2/filler"
vs_remount --space-warning 50
for n in 1 2 3 4 5; do fallocate -l 145M "$D$n/filler"; done
await "$PATIENCE_S" has_problem low_space
status_is '"\(.state) \(.cause)"' 'ok none'
cured_by low_space rm "$D"?/filler

echo "== restored metadata lacks a file"
vs backup "$WORK/backup" --mount "$MNT"
cp "$WORK/video" "$MNT/newer"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
vs_umount
vs restore "$WORK/backup" --data "$DATA" --set-aside >/dev/null
vs_mount
absent "$MNT/newer"
confirm_remedy deletion_hold recover
vs_mount
same "$WORK/video" "$MNT/newer"

echo "== an unknown short option is no path"
vs_refused "unknown option '-n'" trash release -n --mount "$MNT"
vs_refused "unknown option '-v'" status -v
echo text >"$MNT/inbox/-a b.part"
vs inbox publish --mount "$MNT" -- '-a b.part'
