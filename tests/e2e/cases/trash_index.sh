#!/usr/bin/env bash
# A long log without an index is indexed in the background. The trash has the same entries afterwards as it has
# meanwhile, and after a crash at that time. released_stores.sh has such a log in a cluster.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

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

vs_mount
await "$PATIENCE_S" grep -q "trash: its log is indexed" "$DATA/vstackfs.log"
check_trash "with the index"
clips=$(trashed "$MNT/camera3" | md5sum)
vs_umount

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
