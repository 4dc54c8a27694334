#!/usr/bin/env bash
# A scrub names the damaged disk, and `status` its repair. The advised recovery of an encrypted library works as printed.
. "$(dirname "$0")/../lib.sh"

echo 'open sesame, please' >"$WORK/the key"
chmod 600 "$WORK/the key"
key=(--key-file "$WORK/the key")
make_bytes "$WORK/video" $((9 * MIB))
vs_mount --encrypt "${key[@]}"
cp "$WORK/video" "$MNT"
vs scrub --wait --mount "$MNT"
"$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n2" $((4 * MIB))
reported "$VSTACKFS" scrub --wait --mount "$MNT" 2>&1 | finds -E 'damaged fragments found: [0-9]+, on n2;'
is_repaired() { "$VSTACKFS" status --mount "$MNT" | finds 'damage was found on n2, and has been repaired'; }
await "$PATIENCE_S" is_repaired
vs fsck --verify "$MNT"
vs_umount

rm -r "$DATA/meta"
refute "$VSTACKFS" --data "$DATA" "${key[@]}" "$MNT"
advice=$(grep -o 'vstackfs recover[^`]*' "$CASE_DIR/said")
PATH=$(dirname "$VSTACKFS"):$PATH bash -c "$advice --yes" </dev/null
vs_mount "${key[@]}"
same "$WORK/video" "$MNT/video"
