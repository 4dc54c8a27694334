#!/usr/bin/env bash
# Forms of commands that users try: `info` and `restore` with a folder, and --dry-run for the trash.
. "$(dirname "$0")/../lib.sh"

trash_files() {
    vs trash ls --json --mount "$MNT" | jq .trash.files
}

vs_mount
mkdir -p "$MNT/Series/one" "$MNT/old"
make_bytes "$WORK/video" 300000
for name in Series/a Series/one/b old/c old/d; do cp "$WORK/video" "$MNT/$name"; done
ln -s ../old "$MNT/Series/link"

equal "info of a folder" "$(vs info --json "$MNT/Series" | jq -c '[.files, .size, .files_by_state, .files_by_scheme]')" \
    '[2,600000,{"stored":2},{"rs:3+2":2}]'
equal "info of the root" "$(vs info "$MNT" | awk '$1 == "files" { print $2 }')" 4
vs_refused "not a folder in a V-Stack mount" info "$WORK"

rm -r "$MNT/old"
vs_refused "vstackfs trash restore $MNT/old" restore "$MNT/old"

equal "the preview" "$(vs trash empty --dry-run --json --mount "$MNT" | jq .would_delete_files)" 2
vs trash empty --dry-run --mount "$MNT" | grep -F "old/c"
vs_refused "has no --dry-run" trash config days=0 --dry-run --mount "$MNT"
vs_refused "has no --dry-run" trash policy "$MNT/Series" off --dry-run
vs_refused "has no --dry-run" trash release --dry-run --mount "$MNT"
equal "files in the trash after dry runs" "$(trash_files)" 2
vs trash empty --mount "$MNT"
equal "files in the emptied trash" "$(trash_files)" 0
