#!/usr/bin/env bash
# A store made with --encrypt: films are stored, played from any place, repaired and changed in form; its stores, its
# logs and its processes show neither a film, nor a name, nor a secret. Only the right key mounts it, another one
# replaces it, and the stores with that key give everything back.
. "$(dirname "$0")/../lib.sh"

film=$(make_video mkv)
sentence='Nobody but the owner reads this sentence.'
{ yes "$sentence" || :; } | head -c $((2 * CHUNK + 12345)) >"$WORK/diary.txt"
echo "$sentence" >"$WORK/small.txt"
umask 077
echo 'correct horse battery' >"$CASE_DIR/first.key"
head -c 64 /dev/urandom >"$CASE_DIR/second.key"
umask 022

# shows FOLDER...: some file there has the sentence, or one of these names.
shows() {
    grep -rlaF -e "$sentence" -e diary.txt -e film.mkv -e 'Secret Season' "$@"
}

# ---- who may make one, and what is refused -----------------------------------------------------------

cp "$CASE_DIR/first.key" "$CASE_DIR/open.key"
chmod 644 "$CASE_DIR/open.key"
vs_refused 'others can read the key file.*chmod 600' --encrypt --key-file "$CASE_DIR/open.key" --data "$DATA" "$MNT"
vs_refused 'no key was given; give --key-file' --encrypt --data "$DATA" "$MNT"
vs_mount --encrypt --key-file "$CASE_DIR/first.key"

# ---- stored and played, and nothing to be seen -------------------------------------------------------

mkdir "$MNT/Secret Season"
cp -p "$film" "$MNT/inbox/film.mkv"
cp -p "$WORK/diary.txt" "$WORK/small.txt" "$MNT/Secret Season/"
published "$MNT/film.mkv"
same "$film" "$MNT/film.mkv"
for file in small.txt diary.txt; do same "$WORK/$file" "$MNT/Secret Season/$file"; done
for file in "$WORK/diary.txt" "$MNT/Secret Season/diary.txt"; do
    printf 'patched' | dd of="$file" bs=1 seek=$((CHUNK + 5)) conv=notrunc status=none
done
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
! shows "$DATA/nodes" || fail "these stores show something"
! grep -rlaF "$sentence" "$DATA" || fail "these files show a film or a small file"
{ cat "$CASE_DIR/first.key"; printf 'correct horse battery' | sha256sum | cut -c1-64; } >"$WORK/secrets"
! grep -rlaF -f "$WORK/secrets" "$DATA" "$CASE_DIR"/vstackfs.* || fail "these files show the passphrase"
for pid in $(our_pids); do
    ! grep -qaF -f "$WORK/secrets" "/proc/$pid/cmdline" "/proc/$pid/environ" || fail "process $pid shows the passphrase"
done

# ---- only the right key opens it ---------------------------------------------------------------------

vs_umount
vs_refused 'no key was given; give --key-file' --data "$DATA" "$MNT"
vs_refused 'this key does not unlock the library' --key-file "$CASE_DIR/second.key" --data "$DATA" "$MNT"
timeout "$PATIENCE_S" "$VSTACKFS" --key-file - --data "$DATA" "$MNT" <"$CASE_DIR/first.key" >>"$CASE_DIR/vstackfs.out"
for at in 0 65503 65504 1000001 7654321; do # each time a chunk's first bytes, its middle, over a border of blocks
    cmp <(tail -c +$((at + 1)) "$film" | head -c 70001) <(dd if="$MNT/film.mkv" iflag=skip_bytes,count_bytes skip=$at count=70001 bs=1M status=none) ||
        fail "70001 bytes from $at on"
done

# ---- a lost store is filled again, and a form is changed, without a look inside ----------------------

mkdir "$CASE_DIR/fresh"
vs_umount
rm -rf "$DATA/nodes/n2"
vs_mount --key-file "$CASE_DIR/first.key"
vs node replace n2 "$CASE_DIR/fresh" --mount "$MNT" >>"$CASE_DIR/said"
await 120 status_is .chunks_degraded 0
vs redundancy set "$MNT/Secret Season/diary.txt" replicate:3 >>"$CASE_DIR/said"
is_replicated() { [ "$(vs_info "$MNT/Secret Season/diary.txt" .stored_as)" = replicate:3 ]; }
await 120 is_replicated
vs_remount --key-file "$CASE_DIR/first.key" --cache-dir "$CASE_DIR/cache"
exec {playing}<"$MNT/Secret Season/diary.txt" # the cache is filled only for open files
"$ROOT/tests/e2e/paced_cat.py" 2.5 <&$playing | cmp - "$WORK/diary.txt"
cache_has_both_chunks() { [ "$(vs_status .disk_cache.chunks)" -ge 2 ]; }
await "$PATIENCE_S" cache_has_both_chunks
exec {playing}<&-
same "$film" "$MNT/film.mkv"
same "$WORK/diary.txt" "$MNT/Secret Season/diary.txt"
! shows "$DATA/nodes" "$CASE_DIR/fresh" || fail "these stores show something after a repair"
! shows "$CASE_DIR/cache" || fail "these files of the read cache show something"

# ---- another key -------------------------------------------------------------------------------------

# The slots are beside the copy of the metadata, where salvage finds them; that of a removed key is gone from there.
slots() {
    grep -aohr '"salt":"[0-9a-f]*"' "$DATA/nodes" "$CASE_DIR/fresh" | sort -u | wc -l
}
slots_are() { [ "$(slots)" = "$1" ]; }
await "$PATIENCE_S" slots_are 1
refute "$VSTACKFS" key add --mount "$MNT" --key-file "$CASE_DIR/second.key" --new-key-file "$CASE_DIR/second.key"
refute "$VSTACKFS" key remove 1 --yes --mount "$MNT"
vs key add --mount "$MNT" --key-file "$CASE_DIR/first.key" --new-key-file "$CASE_DIR/second.key" | finds 'slot 2 was added'
await "$PATIENCE_S" slots_are 2
vs_refused 'opens none of the remaining slots' key remove 1 --key-file "$CASE_DIR/first.key" --mount "$MNT"
vs_refused 'or add --yes' key remove 1 --mount "$MNT"
vs key remove 1 --key-file "$CASE_DIR/second.key" --mount "$MNT" >>"$CASE_DIR/said"
vs key add --mount "$MNT" --key-file "$CASE_DIR/second.key" --new-key-file "$CASE_DIR/first.key" | finds 'slot 3 was added'
vs key remove 3 --yes --mount "$MNT" >>"$CASE_DIR/said"
equal "slots" "$(vs key ls --json --mount "$MNT" | jq -c 'map(.slot)')" '[2]'
await "$PATIENCE_S" slots_are 1
fingerprint "$MNT" >"$WORK/before"
vs_umount
vs_refused 'this key does not unlock the library' --key-file "$CASE_DIR/first.key" --data "$DATA" "$MNT"

# ---- the metadata is lost: the stores and the key are enough -----------------------------------------

rm -rf "$DATA/meta"
salvage() {
    "$VSTACKFS" salvage --from "$DATA" --from "$CASE_DIR/fresh" --into "$DATA/meta" "$@" </dev/null >>"$CASE_DIR/salvage.out" 2>"$CASE_DIR/said"
}
refute salvage
grep -q 'no key was given' "$CASE_DIR/said"
refute salvage --key-file "$CASE_DIR/first.key"
grep -q 'this key does not unlock the nodes' "$CASE_DIR/said"
salvage --key-file "$CASE_DIR/second.key" || last_moment "$CASE_DIR/salvage.out" || fail "$(cat "$CASE_DIR/said")"
vs_mount --key-file "$CASE_DIR/second.key"
fingerprint "$MNT" >"$WORK/after"
cmp "$WORK/before" "$WORK/after" || fail "$(diff "$WORK/before" "$WORK/after")"
