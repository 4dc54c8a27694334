#!/usr/bin/env bash
# The deletion hold is released after a restore, while the nodes have no space for a new metadata snapshot.
# Orphaned videos must go, to make space. The earlier snapshot and log must stay: they have the only names and keys on the nodes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

audits_that_removed() {
    awk '/fragments were unreferenced -> removed/ { n++ } END { print n + 0 }' "$DATA/vstackfs.log"
}

# has_removed_since COUNT
has_removed_since() {
    [ "$(audits_that_removed)" -gt "$1" ]
}

orphan_a_video_and_release_while_full() {
    local audits
    rm -f "$WORK/backup"
    vs backup "$WORK/backup" --mount "$MNT"
    cp "$WORK/video" "$MNT/$1"
    stop_logged
    vs restore "$WORK/backup" --data "$DATA" --set-aside
    s3_faults '{"full_for": "/chunk/"}'
    s3_mount "${KEY[@]}"
    audits=$(audits_that_removed)
    # This is the request of `gc --yes --give-up-files`, without its minute of waiting.
    echo '{"command":"gc","yes":true,"give_up_files":true}' >"$MNT/.vstack/control"
    await "$PATIENCE_S" has_removed_since "$audits"
}

use_encryption
make_bytes "$WORK/video" $((3 * INLINE))
s3_start
s3_mount --encrypt "${KEY[@]}"
cp "$WORK/video" "$MNT/a.ts"

echo "== the rest goes when the new snapshot is written, without another release"
orphan_a_video_and_release_while_full b.ts
s3_faults '{}'
await "$PATIENCE_S" is_logged
await "$PATIENCE_S" has_no_orphans

echo "== the machine is lost before that"
mv "$MNT/a.ts" "$MNT/renamed.ts" # Only the log has this name.
orphan_a_video_and_release_while_full c.ts
vs_kill9
rm -r "$DATA"
s3_faults '{}'
refute vs recover --yes --force --data "$DATA" --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" "${KEY[@]}" >"$WORK/said"
equal "the lost files" "$(awk '$1 == "LOST:" { print $2 }' "$WORK/said")" c.ts:
s3_mount "${KEY[@]}"
same "$WORK/video" "$MNT/renamed.ts"
vs_umount
