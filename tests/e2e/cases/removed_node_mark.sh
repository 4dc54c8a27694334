#!/usr/bin/env bash
# Restored metadata does not fill a disk or a bucket that was removed or replaced after its backup,
# until `node use` says so.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

drain() {
    vs node drain "$1" --wait --mount "$MNT"
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir -p "$WORK"/disks/{1..8}
s3_start
vs_mount --disk="$WORK"/disks/{1..7}
vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT"
cp "$WORK/video" "$MNT/a.ts"
vs backup "$WORK/backup" --mount "$MNT"

drain n1
vs node remove n1 --mount "$MNT"
drain n8
vs node remove n8 --mount "$MNT"
drain n2
vs node replace n2 "$WORK/disks/8" --mount "$MNT"
exists "$WORK/disks/1/removed"
exists "$WORK/disks/2/removed"

# The successor of a node whose directory was emptied is not marked.
rm -r "$WORK"/disks/3/*
vs node replace n3 "$WORK/disks/3" --mount "$MNT"
absent "$WORK/disks/3/removed"

restore_and_mount "$WORK/backup"
for i in {1..8}; do
    cp "$WORK/video" "$MNT/new$i.ts"
done
for node in n1 n8; do
    await "$PATIENCE_S" node_is $node readonly
    equal "fragments on $node" "$(fragments_on $node)" 0
done
advice_matches "removed from its library.*vstackfs recover.*vstackfs node use"
same "$WORK/video" "$MNT/a.ts"

paste_remedy node_read_only 'node use n1'
paste_remedy node_read_only 'node use n2'
cured_at_once node_read_only 'node use n8'
vs_remount
await "$PATIENCE_S" node_is n1 up
await "$PATIENCE_S" node_is n8 up
