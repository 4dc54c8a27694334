#!/usr/bin/env bash
# Files, trash items and old versions that were deleted for good after the salvaged state neither end
# the salvage nor stay behind as unreadable files.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

is_collected() {
    [ "$(vs gc --json --mount "$MNT" | jq .waiting)" = 0 ]
}

make_bytes "$WORK/old" $((3 * INLINE))
make_bytes "$WORK/new" $((4 * INLINE))
vs_mount
for name in kept trashed named rewritten; do cp "$WORK/old" "$MNT/$name"; done
rm "$MNT/trashed"
cp "$WORK/new" "$MNT/rewritten"
vs backup "$WORK/backup" --mount "$MNT" >/dev/null
rm "$MNT/named"
vs trash empty --mount "$MNT" >/dev/null
cp "$WORK/new" "$MNT/later"
await "$PATIENCE_S" is_collected

# The restored history has the latest change, so it is the base, with all that was deleted.
restore_and_mount "$WORK/backup"
mkdir "$MNT/folder"
salvage_and_mount
same "$WORK/old" "$MNT/kept"
same "$WORK/new" "$MNT/rewritten"
same "$WORK/new" "$MNT/later"
absent "$MNT/named"
equal "items in the trash" "$(vs_status .trash.files)" 0
equal "chunks lost" "$(vs_status .chunks_lost)" 0
vs fsck --verify "$MNT" >/dev/null
vs trash empty --mount "$MNT" >/dev/null
release_hold
same "$WORK/new" "$MNT/rewritten"
