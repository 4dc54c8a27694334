#!/usr/bin/env bash
# Another machine recovers the library from its bucket while the first one still runs. After the new machine's first
# change, the former one deletes nothing more there.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
. "$(dirname "$0")/../fence_lib.sh"

no_trash "the former machine must have fragments to delete"
s3_start
make_bytes "$WORK/video" $((CHUNK + 12345))
s3_mount
cp "$WORK/video" "$MNT/deleted"
cp "$WORK/video" "$MNT/wedding"

echo "== its own deletions free their space"
run_workers
objects() { find "$CASE_DIR/s3" -type f -size +1M | wc -l; }
before=$(objects)
rm "$MNT/deleted"
has_fewer_objects() { [ "$(objects)" -lt "$before" ]; }
await "$PATIENCE_S" has_fewer_objects
run_workers

echo "== the takeover"
on_new_machine() { DATA=$WORK/new-data MNT=$WORK/new-mnt "$@"; }
mkdir "$WORK/new-mnt"
vs recover --yes --data "$WORK/new-data" --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" >"$WORK/said"
on_new_machine vs_mount
echo new >"$WORK/new-mnt/new"
on_new_machine vs_umount

rm "$MNT/wedding"
await "$PATIENCE_S" status_is .cause metadata_old
refute touch "$MNT/refused"
vs_umount
on_new_machine vs_mount
same "$WORK/video" "$WORK/new-mnt/wedding"
on_new_machine vs_umount
