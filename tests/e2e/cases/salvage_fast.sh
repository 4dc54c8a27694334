#!/usr/bin/env bash
# A salvage reads the indexes of the nodes and few headers, changes no node, and gives the same library as `salvage --full`,
# also after conversions, a drain, a repair and the loss of disks.
. "$(dirname "$0")/../lib.sh"

FILES=(first converted copies wider tiny-end)
# The library as its users and its reports see it.
library() {
    local file
    fingerprint "$MNT"
    for file in "${FILES[@]}"; do vs info --json "$MNT/$file" | jq -c 'del(.. | .views?, .heat?)'; done
    await "$PATIENCE_S" status_is '.chunks > 0' true
    vs_status '[.state, .chunks, .chunks_degraded, .chunks_lost, .tolerates] | tojson'
    reported vs fsck --verify --json "$MNT" | jq -c 'del(.. | .seconds?)'
}
# salvage_with NAME OPTION...: a drill on a copy, so that no repair changes the nodes for the next one.
salvage_with() {
    local before DATA=$CASE_DIR/drill
    rm -rf "$DATA"
    cp -a --sparse=always "$CASE_DIR/data" "$DATA"
    rm -r "$DATA/meta"
    before=$(fingerprint "$DATA/nodes")
    vs salvage --json --from "$DATA" --into "$DATA/meta" "${@:2}" >"$WORK/$1.json"
    equal "the nodes after a salvage" "$(fingerprint "$DATA/nodes")" "$before"
    vs_mount --repair-after 3600
    library >"$WORK/$1.library"
    for file in "${FILES[@]}"; do same "$WORK/$file" "$MNT/$file"; done
    vs_umount
}
both_agree() {
    salvage_with full --full
    salvage_with fast
    diff "$WORK/full.library" "$WORK/fast.library"
    diff <(jq 'del(.records_read)' "$WORK/full.json") <(jq 'del(.records_read)' "$WORK/fast.json")
}
has_scheme() { # FILE SCHEME
    [ "$(vattr "$MNT/$1" stored_as)" = "$2" ]
}

make_bytes "$WORK/first" $((8 * CHUNK))
for file in converted copies wider; do make_bytes "$WORK/$file" $((2 * CHUNK + ${#file})); done
make_bytes "$WORK/tiny-end" $((CHUNK + 4)) # Fragments of two bytes fit k = 2 and k = 3.
vs_mount --repair-after 1
for n in 6 7; do
    mkdir "$DATA/nodes/n$n"
    vs node add "$DATA/nodes/n$n" --mount "$MNT" >/dev/null
done
setfattr -n user.vstack.redundancy -v rs:3+2 "$MNT"
for file in "${FILES[@]}"; do cp "$WORK/$file" "$MNT/$file"; done
vs_umount

echo "== as written"
both_agree
read_by() { jq .records_read "$WORK/$1.json"; }
at_most "the records that the fast salvage reads" "$(read_by fast)" $(($(read_by full) - 5 * 14))

echo "== after conversions, a drain and a repair"
vs_mount --repair-after 1
conversions=(converted=rs:2+2 copies=replicate:3 wider=rs:3+3)
for to in "${conversions[@]}"; do vs redundancy set "$MNT/${to%=*}" "${to#*=}" >/dev/null; done
for to in "${conversions[@]}"; do await "$PATIENCE_S" has_scheme "${to%=*}" "${to#*=}"; done
vs node drain n7 --wait --mount "$MNT" >/dev/null
vs node remove n7 --mount "$MNT" >/dev/null
lose_disks "$DATA"/nodes/n6/*
await "$PATIENCE_S" node_is n6 down
vs node replace n6 "$DATA/nodes/n6" --wait --mount "$MNT" >/dev/null
await "$PATIENCE_S" status_is .state ok
vs_umount
rm -rf "$DATA/nodes/n7"
both_agree
at_most "the records that the fast salvage reads" "$(read_by fast)" $(($(read_by full) - 5 * 8))

echo "== without two disks"
mv "$DATA"/nodes/n[25] "$WORK"
both_agree
mv "$WORK"/n[25] "$DATA/nodes"

echo "== a salvaged library finds damage, repairs it, and survives two more losses"
rm -r "$DATA/meta"
vs salvage --from "$DATA" --into "$DATA/meta" >/dev/null
python3 "$ROOT/tests/e2e/extract_format.py" damage "$DATA/nodes" 0 1
vs_mount --repair-after 1
reads_back_all() { for file in "${FILES[@]}"; do same "$WORK/$file" "$MNT/$file"; done; }
reads_back_all
mkdir "$MNT/changed"
lose_disks "$DATA"/nodes/n1/*
await "$PATIENCE_S" node_is n1 down
vs node replace n1 "$DATA/nodes/n1" --wait --mount "$MNT" >/dev/null
await "$PATIENCE_S" vs fsck --verify "$MNT"
vs_umount
lose_disks "$DATA"/nodes/n[23]
vs_mount
reads_back_all
