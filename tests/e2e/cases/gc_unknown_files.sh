#!/usr/bin/env bash
# After the restore of an older backup, gc names the newer videos, and deletes them only with --give-up-files.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

fragments() { vs_status '[.nodes[].fragments] | add'; }

use_encryption
make_bytes "$WORK/video" $((CHUNK + 1000))
make_bytes "$WORK/clip" 100000
vs_mount --encrypt "${KEY[@]}"
cp "$WORK/clip" "$MNT/old.mkv"
vs backup "$WORK/backup" --mount "$MNT"
cp "$WORK/video" "$MNT/wedding.mkv"
cp "$WORK/clip" "$MNT/"$'a\e[2Jb'
equal "unknown files of current metadata" "$(unknown_files)" ''

restore_and_mount "$WORK/backup"
equal "unknown files" "$(unknown_files)" $'a\e[2Jb=100000 wedding.mkv='$((CHUNK + 1000))
vs gc --mount "$MNT" >"$WORK/said"
finds wedding.mkv "$WORK/said"
refute finds -e $'\e' -e '--yes' "$WORK/said"

vs status --mount "$MNT" | tr '\n' ' ' | finds 'changes that the library lacks.*vstackfs recover'

echo "== nothing deletes them by accident"
before=$(fragments)
for _ in 1 2; do refute vs gc --yes --mount "$MNT" >"$WORK/said"; done
finds wedding.mkv "$WORK/said"
refute vs gc --give-up-files --mount "$MNT"
echo '{"command":"gc","yes":true}' >"$MNT/.vstack/control" # without the check of the command
status_is '.brake | type' string
at_least "fragments" "$(fragments)" "$before"

echo "== the advice brings them back"
stop_logged
vs recover --yes --data "$DATA" "${KEY[@]}" >"$WORK/said"
vs_mount "${KEY[@]}"
same "$WORK/video" "$MNT/wedding.mkv"
equal "unknown files after the salvage" "$(unknown_files)" ''

echo "== or they are given up"
restore_and_mount "$WORK/backup"
release_hold --give-up-files
equal "unknown files after that" "$(unknown_files)" ''
same "$WORK/clip" "$MNT/old.mkv"
vs_umount
