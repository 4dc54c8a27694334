#!/usr/bin/env bash
# The file that fills the nodes has its list of chunks there too, so it survives the loss of the metadata.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

data_on_small_disk
NODES=$DATA DATA=$WORK/data # The metadata has space.
at_exit() { ! is_mounted || vs_umount; umount "$NODES"; }
mkdir "$NODES"/{1..5}
make_bytes "$WORK/video" "$CHUNK"
vs_mount --disk="$NODES"/{1..5}
cp "$WORK/video" "$MNT/video"

count=0
fallocate -l "$(($(stat -f -c '%a * %S' "$NODES") * 85 / 100))" "$NODES/filler"
for bytes in "$CHUNK" $((MIB / 4)) $((INLINE + 1)); do
    while dd if="$WORK/video" of="$MNT/$((++count))" bs="$bytes" count=1 conv=fsync 2>/dev/null; do :; done
done
# A hole is nothing but a list. These use up what the nodes have preallocated.
truncate -s "$MIB" "$MNT"/hole-{1..300}
sums() { (cd "$MNT" && find . -maxdepth 1 -type f -exec cksum {} + | sort); }
before=$(sums)
await "$PATIENCE_S" is_logged
vs_umount

rm -r "$DATA"
vs recover --yes --data "$DATA" --disk="$NODES"/{1..5}
vs_mount
equal "the files" "$(sums)" "$before"
vs_umount
