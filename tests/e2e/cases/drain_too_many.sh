#!/usr/bin/env bash
# A drain that cannot finish leaves the chunks where they are. It must leave the segment copies, too: without those, a salvage
# finds neither the videos nor the metadata snapshot. They go last, when the drain can finish.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

mkdir "$WORK"/disk{1..3}
make_bytes "$WORK/video" $((2 * CHUNK))
vs_mount --disk "$WORK/disk1" --disk "$WORK/disk2"
mkdir "$MNT/family"
cp "$WORK/video" "$MNT/family/video.bin"
await "$PATIENCE_S" is_logged

echo "== one of two disks is drained"
exit_code=0
vs node drain n1 --wait --mount "$MNT" || exit_code=$?
equal "the exit code of a drain that cannot finish" "$exit_code" 3

echo "== the disks are not full, so nobody is told to delete files"
await "$PATIENCE_S" has_problem too_few_nodes
lacks_problem low_space
equal "the line about space" "$(reported vs status --mount "$MNT" | sed -n 's/^  space  *//p')" \
    "unknown while too few disks accept new data"
vs_umount

echo "== that disk alone still has the library"
cp -a "$WORK/disk1" "$WORK/survivor"
vs salvage --from "$WORK/survivor" --into "$WORK/rescue/meta"
DATA=$WORK/rescue vs_mount --disk "$WORK/survivor"
same "$WORK/video" "$MNT/family/video.bin"
DATA=$WORK/rescue vs_umount

echo "== with a new disk, the drain finishes"
vs_mount
vs node add "$WORK/disk3" --mount "$MNT"
vs node drain n1 --wait --mount "$MNT"
vs node remove n1 --mount "$MNT"
same "$WORK/video" "$MNT/family/video.bin"
vs_umount
