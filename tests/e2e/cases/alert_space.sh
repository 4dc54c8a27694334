#!/usr/bin/env bash
# Low space causes an alert and a warning in the status, but leaves the verdict alone. Trash counts as free, and the
# warning can be turned off.
[ -n "${OWN_MOUNTS:-}" ] || [ "$(id -u)" -ne 0 ] || OWN_MOUNTS=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
need_root "it mounts a tmpfs"

printf '#!/bin/sh\ncat >>"%s"\n' "$WORK/alerts" >"$WORK/command"
chmod +x "$WORK/command"
mkdir "$WORK/disk"
mount -t tmpfs -o size=1536M disk "$WORK/disk"
disks=(--superblock-size 64M)
for n in 1 2 3 4 5; do
    mkdir "$WORK/disk/$n"
    disks+=(--disk "$WORK/disk/$n")
done
received() { jq -es "any($1)" "$WORK/alerts" >/dev/null 2>&1; }
warning() { vs status --json --mount "$MNT" | jq -r '.space.warning // ""'; }

vs_mount "${disks[@]}" --space-warning 50 --alert-command "$WORK/command" --alert-interval 1
equal "the warning of an empty library" "$(warning)" ""
head -c $((450 * MIB)) /dev/zero >"$MNT/file"
await "$PATIENCE_S" received '.event == "space" and .space == "low" and .state == "ok" and (.text | test("MiB is free"))'
vs status --mount "$MNT" | finds -x '! Space is low'
vs df --mount "$MNT" | finds "low on space: .* MiB is free"

vs_remount "${disks[@]}" --space-warning 0
equal "the warning when it is off" "$(warning)" ""

: >"$WORK/alerts"
vs_remount "${disks[@]}" --space-warning 50 --alert-command "$WORK/command" --alert-interval 1
await "$PATIENCE_S" received '.space == "low"'
rm "$MNT/file"
await "$PATIENCE_S" received '.event == "space" and .space == "ok"'
equal "files in the trash" "$(vs status --json --mount "$MNT" | jq .trash.files)" 1
vs_umount
umount "$WORK/disk"
