#!/usr/bin/env bash
# vstack-extract gives back the tree of the mount from the disks alone, and reports what it cannot prove.
. "$(dirname "$0")/../lib.sh"
need_root "the tree has files of other owners"

OUT=$WORK/out
extract() { # ARGUMENT...: into an empty $OUT, with the copy on a disk
    rm -rf "$OUT"
    extract_again "$@"
}
extract_again() {
    /usr/bin/python3 "$DATA/nodes/n3/vstack-extract.py" --to "$OUT" "$@" 2>"$WORK/said" || {
        local status=$?
        cat "$WORK/said"
        return $status
    }
}
reports() { # REGEX COMMAND...
    local status=0
    "${@:2}" || status=$?
    equal "the exit status of ${*:2}" $status 1
    finds -E "$1" "$WORK/said"
}
# A symbolic link gets the time and owner of its extraction.
tree() { fingerprint "$1" | awk -F '\t' '$2 == "l" { print $1, $NF; next } { print }'; }
is_whole() { diff "$WORK/tree" <(tree "$OUT"); }
await_log() { await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0; }
fill() {
    mkdir -p "$MNT"/{family/2019,empty,old}
    cp "$WORK/video" "$MNT/family/wedding.mkv"
    cp "$(make_video mkv small)" "$MNT/inbox/published.mkv"
    await "$PATIENCE_S" test -e "$MNT/published.mkv"
    echo first >"$MNT/old/notes" && echo second >"$MNT/old/notes"
    head -c 200000 "$WORK/video" | tee "$MNT/deleted" "$MNT/patched" >"$MNT/replaced"
    echo patch | dd of="$MNT/patched" bs=1 seek=70000 conv=notrunc status=none
    truncate -s 20M "$MNT/patched"
    mv "$MNT/patched" "$MNT/replaced"
    rm "$MNT/deleted"
    mv "$MNT/old" "$MNT/family/2019/renamed"
    ln "$MNT/family/wedding.mkv" "$MNT/second name.mkv"
    ln -s ../../../outside "$MNT/family/link"
    : >"$MNT/"$'-\033[2J\n\xff'
    chown 1234:5678 "$MNT/family" "$MNT/replaced" && chmod 750 "$MNT/family"
    tree "$MNT" >"$WORK/tree"
}

python3 "$ROOT/tests/e2e/extract_format.py"
make_bytes "$WORK/video" $((2 * CHUNK + 12345))
vs_mount
fill
await_log

echo "== while no checkpoint covers the records"
cp -a --sparse=always "$DATA/nodes" "$WORK/crashed"
extract "$WORK/crashed"
is_whole
vs_umount

echo "== any two disks may be missing, and none is changed"
before=$(fingerprint "$DATA/nodes")
for present in 123 124 125 134 135 145 234 235 245 345; do
    extract "$DATA"/nodes/n[$present]
    is_whole
done
extract --without-isal "$DATA"/nodes/n[345] "$WORK/not mounted"
is_whole
equal "the disks" "$(fingerprint "$DATA/nodes")" "$before"
equal "the names of the video" "$(stat -c %h "$OUT/second name.mkv")" 2
finds 'python3 vstack-extract.py --to' "$DATA/nodes/n1/README.txt"

echo "== lists and single files"
/usr/bin/python3 "$DATA/nodes/n1/vstack-extract.py" --list "$DATA" >"$WORK/list"
finds -E "^ +$((2 * CHUNK + 12345))  family/wedding.mkv$" "$WORK/list"
finds -F -- '-\x1b[2J\n\xff' "$WORK/list"
extract --only family/wedding.mkv "$DATA"
equal "the only file" "$(cd "$OUT" && find . ! -type d)" ./family/wedding.mkv
reports 'family/wedding: the library has no such file' extract --only family/wedding "$DATA"

echo "== a repeated run keeps what is there, and follows no link"
extract --only family "$DATA"
inode=$(stat -c %i "$OUT/family/wedding.mkv")
extract_again "$DATA"
is_whole
equal "the inode of the video" "$(stat -c %i "$OUT/family/wedding.mkv")" "$inode"
rm -r "$OUT" && mkdir "$OUT" "$WORK/outside"
echo mine >"$OUT/replaced" && ln -s "$WORK/outside" "$OUT/family" && ln -s "$WORK/outside/file" "$OUT/published.mkv"
reports 'replaced: the destination has another file' extract_again "$DATA"
equal "the file in the destination" "$(cat "$OUT/replaced")" mine
equal "the files outside" "$(ls -A "$WORK/outside")" ""
OUT=$DATA/nodes/n1/out reports 'is in the node' extract_again "$DATA"

echo "== damage on three disks: in different blocks, and in the same one"
damage() { # FRAGMENT BLOCK: of the video's longest chunk
    python3 "$ROOT/tests/e2e/extract_format.py" damage "$WORK/damaged" "$@"
}
cp -a --sparse=always "$DATA/nodes" "$WORK/damaged"
damage 0 1 && damage 1 2 && damage 2 3
rm "$WORK"/damaged/n2/idx-*
extract "$WORK/damaged"
is_whole
damage 1 1 && damage 4 1
reports 'wedding.mkv: [0-9]+ of its [0-9]+ bytes cannot be read' extract "$WORK/damaged"
absent "$OUT/family/wedding.mkv"
at_most "the bytes that differ" "$({ cmp -l "$WORK/video" "$OUT/family/wedding.mkv.vstack-incomplete" || :; } | wc -l)" "$CHUNK"
same "$(make_video mkv small)" "$OUT/published.mkv"
reports 'give all disks' extract "$DATA"/nodes/n[12]
equal "the complete files from two disks" "$(find "$OUT" -type f ! -name '*.vstack-incomplete')" ""

echo "== after a crash, and after a clean start"
echo 'my notes' >"$DATA/nodes/n1/README.txt"
echo '# outdated' >>"$DATA/nodes/n2/vstack-extract.py"
vs_mount
mv "$MNT/published.mkv" "$MNT/family/before the crash.mkv"
vs_kill9
vs_mount
vs_remount
mv "$MNT/replaced" "$MNT/empty/"
tree "$MNT" >"$WORK/tree"
vs_umount
extract "$DATA"/nodes/n[135]
is_whole
equal "the user's README" "$(cat "$DATA/nodes/n1/README.txt")" 'my notes'
same "$ROOT/node/directory/vstack-extract.py" "$DATA/nodes/n2/vstack-extract.py"

echo "== after a restore, the log of the earlier history has the same slot numbers"
vs_mount
mkdir "$MNT/before the backup"
await_log
vs backup "$WORK/backup" --mount "$MNT"
mkdir "$MNT/empty/"{1..100}
rm "$MNT/family/wedding.mkv" "$MNT/second name.mkv"
vs_umount
vs restore "$WORK/backup" --data "$DATA" --set-aside
vs_mount
mkdir "$MNT/in the new snapshot"
await_log
mkdir "$MNT/in the new log"
tree "$MNT" >"$WORK/tree"
vs_umount
extract "$DATA"
is_whole

echo "== encrypted, rs:10+2"
plain=$DATA DATA=$CASE_DIR/encrypted disks=()
(umask 077 && echo 'correct horse battery' >"$WORK/key" && echo 'wrong horse battery' >"$WORK/wrong")
for n in {1..12}; do mkdir -p "$DATA/nodes/n$n" && disks+=(--disk "$DATA/nodes/n$n"); done
vs_mount --encrypt --key-file "$WORK/key" "${disks[@]}"
setfattr -n user.vstack.redundancy -v rs:10+2 "$MNT"
fill
equal "the scheme" "$(vattr "$MNT/family/wedding.mkv" stored_as)" rs:10+2
vs_umount
for missing in 1:2 4:11 9:12; do
    mapfile -t present < <(printf "$DATA/nodes/n%s\n" {1..12} | grep -vE "/n(${missing/:/|})$")
    extract --key-file "$WORK/key" "${present[@]}"
    is_whole
done
extract --without-isal --key-file "$WORK/key" "${present[@]}"
is_whole
reports 'does not unlock' extract --key-file "$WORK/wrong" "$DATA"
reports 'give its key with --key-file' extract "$DATA" </dev/null
reports 'different libraries' extract "$plain" "$DATA"
