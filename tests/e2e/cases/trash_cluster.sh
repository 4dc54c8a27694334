#!/usr/bin/env bash
# The trash of a cluster: one mount does the damage, another one undoes it, also under a new leader.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

cl_up
other=$CASE_DIR/other
cl_mount "$other"
equal "the retention of a new cluster" "$(vs_status .trash.days)" 365
fill_library "$MNT"
tree_of "$MNT" >"$WORK/before"
await "$PATIENCE_S" same_tree "on the other mount" "$other" "$WORK/before"

since=$(now)
snapshot=.vstack/snapshots/$(readlink "$MNT/.vstack/snapshots/now")
cp "$MNT/show/big" "$WORK/big"
exec 4<"$MNT/$snapshot/show/big"
wreck_library "$other"
same_tree "a snapshot, on the other mount" "$other/$snapshot" "$WORK/before"
cl_kill9_metas "$(cl_leader)"
await "$PATIENCE_S" vs undo --permissions --since "$since" "$MNT"
await "$PATIENCE_S" same_tree "after an undo" "$MNT" "$WORK/before"
await "$PATIENCE_S" same_tree "after an undo, on the other mount" "$other" "$WORK/before"
same "$WORK/big" <(cat <&4)
exec 4<&-

# A file that the other mount has open takes writes again after it was restored.
exec 3>>"$other/show/a"
rm "$other/show/a"
trash restore "$MNT/show/a" >/dev/null
has_inode() { [ "$(stat -c %i "$1")" = "$2" ]; }
await "$PATIENCE_S" has_inode "$MNT/show/a" "$(stat -L -c %i /dev/fd/3)"
echo more >&3
exec 3>&-
await "$PATIENCE_S" grep -q more "$MNT/show/a"

ransom_and_undo 3
rm -r "$MNT/show" "$MNT/videos"
trash empty >/dev/null
await_stored 0
