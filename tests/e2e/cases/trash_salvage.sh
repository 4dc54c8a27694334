#!/usr/bin/env bash
# Trashed content is encrypted, repaired and salvaged like any other.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

(umask 077 && echo 'correct horse battery' >"$WORK/key")
vs_mount --encrypt --key-file "$WORK/key"
fill_library "$MNT"
seq -f 'a secret line %g' 20000 >"$MNT/show/secret"
cp "$MNT/show/secret" "$WORK/secret"
# A restored version outlives the file that it was written as.
cp "$WORK/secret" "$MNT/twice"
make_bytes "$MNT/twice" 100000
trash restore "$MNT/twice" >/dev/null
rm "$MNT/twice"
trash empty >/dev/null
tree_of "$MNT" >"$WORK/before"
since=$(now)
wreck_library "$MNT"
rm -r "$MNT/renamed"
refute grep -rqa 'a secret line' "$DATA/nodes"

# Two nodes are replaced. Then two others are lost, so the trash must be read from what was repaired.
for node in n1 n2; do
    mkdir "$CASE_DIR/new-$node"
    vs_umount
    rm -r "${DATA:?}/nodes/$node"
    vs_mount --key-file "$WORK/key"
    vs node replace $node "$CASE_DIR/new-$node" --mount "$MNT" >/dev/null
    await_full_redundancy
done
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
vs_umount
rm -r "$DATA/meta" "$DATA"/nodes/n[34]
vs salvage --from "$DATA" --from "$CASE_DIR/new-n1" --from "$CASE_DIR/new-n2" --into "$DATA/meta" \
    --key-file "$WORK/key" >"$WORK/said" || fail "salvage: $(cat "$WORK/said")"
vs_mount --key-file "$WORK/key"
vs undo --permissions --since "$since" "$MNT" >/dev/null
same_tree "after salvage and undo" "$MNT" "$WORK/before"
