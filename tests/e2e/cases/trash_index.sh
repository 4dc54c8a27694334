#!/usr/bin/env bash
# A long log without an index is indexed in the background, once the metadata's disk has room. The trash has the same
# entries before and after that, and after a crash in between. released_stores.sh has such a log in a cluster.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "it mounts a tmpfs, which it fills"

check_trash() {
    equal "the trash of a renamed folder, $1" "$(trashed "$MNT/wedding")" "deleted:draft/deleted overwritten:wedding/edited"
    equal "a deleted file in a snapshot, $1" "$(cat "$MNT/.vstack/snapshots/$snapshot/draft/deleted")" deleted
}

vs_mount
mkdir "$MNT/draft"
for name in deleted edited; do echo $name >"$MNT/draft/$name"; done
since=$(now)
rm "$MNT/draft/deleted"
mv "$MNT/draft" "$MNT/wedding"
echo changed >"$MNT/wedding/edited"
snapshot=$(trash ls --json "$MNT/wedding" | jq -r '.entries[0].snapshot')
vs_umount
"$BUILD/bench/scale_library" --log "$DATA" 40000
cp -a "$DATA" "$WORK/unindexed"

mount -t tmpfs -o size=256m,mode=700 meta "$DATA/meta"
at_exit() { ! mountpoint -q "$DATA/meta" || umount -l "$DATA/meta"; }
cp -a "$WORK/unindexed/meta/." "$DATA/meta"
fallocate -l $(($(df -B1 --output=avail "$DATA/meta" | tail -n 1) - MIB / 16)) "$DATA/meta/filler"
vs_mount
await "$PATIENCE_S" grep -q "trash: its log is being indexed" "$DATA/vstackfs.log"
check_trash "without the index"
clips=$(trashed "$MNT/camera3" | md5sum)
refute grep "trash: its log is indexed" "$DATA/vstackfs.log"
rm "$DATA/meta/filler"
trash config >/dev/null # It wakes the keeper.
await "$PATIENCE_S" grep -q "trash: its log is indexed" "$DATA/vstackfs.log"
check_trash "with the index"
equal "the clips of a camera" "$(trashed "$MNT/camera3" | md5sum)" "$clips"
vs_umount

umount "$DATA/meta"
rm -r "$DATA"
mv "$WORK/unindexed" "$DATA"
vs_mount
vs_kill9
vs_mount
check_trash "after a crash"
equal "the clips of a camera" "$(trashed "$MNT/camera3" | md5sum)" "$clips"
vs undo --since "$since" "$MNT/wedding" >"$CASE_DIR/said"
equal "the files after an undo" "$(cat "$MNT"/draft/{deleted,edited} | xargs)" "deleted edited"
vs_umount
