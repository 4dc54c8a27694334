#!/usr/bin/env bash
# Many processes make random calls on the same names. Nothing fails that may not; the tree that is left is the same after
# a remount and after a kill; once it is removed, its space is free. SEED=S FSSTRESS_S=SECONDS: another run, or a longer one.
# limit: 7200
. "$(dirname "$0")/../lib.sh"
no_trash "it checks that removing the tree frees all space"

vs_mount -o cache=8M
mkdir -p "$MNT/all/t" # what is written through a link to "../f2" stays below all/
timeout $((${FSSTRESS_S:-5} + 2 * PATIENCE_S)) \
    "$ROOT/tests/e2e/fsstress.py" "$MNT/all/t" "${SEED:-1}" "${FSSTRESS_S:-5}" 6 || fail "seed ${SEED:-1}"
tree=$(fingerprint "$MNT/all/t")
vs_remount
equal "the tree after a remount" "$(fingerprint "$MNT/all/t")" "$tree"
vs_kill9
vs_mount
equal "the tree after a kill" "$(fingerprint "$MNT/all/t")" "$tree"
no_chunk_is_lost
make_bytes "$MNT/all/t/more" $((32 * MIB))
await "$PATIENCE_S" status_is ".fragment_bytes >= $((32 * MIB))" true
rm -r "$MNT/all"
nothing_is_left() {
    # the copy of the metadata stays, with all changes since it was made
    [ "$(vs_status '.waiting_to_be_collected + .logical_bytes')" -eq 0 ] && [ "$(vs_status .fragment_bytes)" -lt $((8 * MIB)) ]
}
await $((PATIENCE_S + ${FSSTRESS_S:-5})) nothing_is_left # A longer run leaves more to collect.
refute grep -E 'rebuilt|too few|cannot be read' "$DATA/vstackfs.log"
