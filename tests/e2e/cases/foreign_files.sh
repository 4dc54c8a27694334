#!/usr/bin/env bash
# Videos are copied onto the names of V-Stack's own files. Each is kept whole, and the library stays readable.
. "$(dirname "$0")/../lib.sh"

make_bytes "$WORK/film" $((CHUNK + 1))
make_bytes "$WORK/stray" 300001
kept_files() { find "$DATA" -name '*.foreign-*' | sort; }
copy_over() { for path; do cp "$WORK/stray" "$path"; done; }
# is_kept PATH...
is_kept() { for path; do cmp -s "$WORK/stray" "$path.foreign-1" || return; done; }

echo "== a crash leaves nothing that counts as foreign"
vs_mount
cp "$WORK/film" "$MNT/one"
vs_kill9
vs_mount
cp "$WORK/film" "$MNT/two"
vs_umount
equal "kept files" "$(kept_files)" ""

echo "== while it is stopped"
superblocks=("$DATA"/nodes/n1/sb-*.dat) checkpoints=("$DATA"/nodes/n2/idx-*.ckpt)
set_aside=("${superblocks[@]}" "${checkpoints[@]}" "$DATA"/nodes/n3/{store.id,idx.tmp}
    "$DATA"/meta/{reserve.1,acceptor.synced} "$DATA/vstackfs.log")
copy_over "${set_aside[@]}" "$DATA/lock" "$DATA/nodes/n4/wedding.tmp"
vs_mount
same "$WORK/film" "$MNT/one"
cp "$WORK/film" "$MNT/three"
vs_remount
for path in "${set_aside[@]}"; do is_kept "$path" || fail "$path is not kept: $(kept_files)"; done
same "$WORK/stray" "$DATA/lock"
same "$WORK/stray" "$DATA/nodes/n4/wedding.tmp"

echo "== over the file that a node appends to"
cp "$WORK/film" "$MNT/four"
superblocks=("$DATA"/nodes/n5/sb-*.dat)
copy_over "${superblocks[-1]}"
cp "$WORK/film" "$MNT/five"
await "$PATIENCE_S" is_kept "${superblocks[-1]}"
await "$PATIENCE_S" lacks_problem node_down
vs_remount
is_kept "${superblocks[-1]}"
for name in one two three four five; do same "$WORK/film" "$MNT/$name"; done

echo "== doctor names them"
doctor_list() { reported vs doctor --json --mount "$MNT" | jq -r '.findings[] | select(.check == "foreign") | .what' | sed 's/ had the name.*//' | sort; }
equal "what doctor reports" "$(doctor_list)" "$(kept_files)"
kept_files | xargs -d '\n' rm
equal "what doctor reports afterwards" "$(doctor_list)" ""
vs_umount
