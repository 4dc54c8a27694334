#!/usr/bin/env bash
# Restored or salvaged metadata writes nothing to the nodes before its first change. That change locks out all earlier metadata,
# and uses no inode number that was issued before.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../fence_lib.sh"

ORIGINAL=$DATA DISKS=() FROM=()
for n in 1 2 3 4 5; do
    mkdir "$WORK/disk$n"
    DISKS+=(--disk "$WORK/disk$n") FROM+=(--from "$WORK/disk$n")
done

# mount_restored NAME, mount_salvaged NAME: as on another machine, with a data directory of its own.
mount_restored() {
    DATA=$WORK/$1
    vs restore "$WORK/backup" --data "$DATA" >"$WORK/said"
    vs_mount
}

mount_salvaged() {
    DATA=$WORK/$1
    vs salvage "${FROM[@]}" --into "$DATA/meta" >"$WORK/said"
    vs_mount
}

# The backup has work for the background: a replaced file, and a file in the inbox.
film=$(make_video mkv small)
vs_mount "${DISKS[@]}"
cp "$film" "$MNT/video.mkv"
cp "$film" "$MNT/replaced.mkv"
echo other >"$MNT/replaced.mkv"
exec 3>"$MNT/inbox/waiting.mkv"
cat "$film" >&3
sync "$MNT/inbox/waiting.mkv"
vs backup "$WORK/backup" --mount "$MNT"
exec 3>&-
echo later >"$MNT/later"
stop_logged

echo "== drills"
node_data "$WORK"/disk? >"$WORK/before"
for drill in mount_restored mount_salvaged; do
    $drill "drill by $drill"
    same "$film" "$MNT/video.mkv"
    vs fsck --verify --mount "$MNT" >"$WORK/said"
    await_snapshot_time
    [ $drill = mount_salvaged ] || same "$film" "$MNT/inbox/waiting.mkv"
    equal "state" "$(vs_status .state)" ok
    vs_umount
    node_data "$WORK"/disk? | diff "$WORK/before" -
done
DATA=$ORIGINAL
vs_mount
echo "after the drills" >"$MNT/after"
has_no_hold
stat -c %i "$MNT/after" >"$WORK/inodes"
stop_logged

echo "== each restore of one backup takes the library over"
previous=("$ORIGINAL" "$WORK/drill by mount_salvaged")
for name in first second; do
    mount_restored $name
    echo $name >"$MNT/$name"
    stat -c %i "$MNT/$name" >>"$WORK/inodes"
    await "$PATIENCE_S" cmp -s "$film" "$MNT/waiting.mkv"
    stop_logged
    for earlier in "${previous[@]}"; do vs_refused 'vstackfs recover' --data "$earlier" "$MNT"; done
    previous=("$DATA")
done
mount_salvaged merged
echo merged >"$MNT/merged"
stat -c %i "$MNT/merged" >>"$WORK/inodes"
sort --check --numeric-sort --unique "$WORK/inodes"
for name in later first second; do equal $name "$(cat "$MNT/$name")" $name; done
equal after "$(cat "$MNT/after")" "after the drills"
