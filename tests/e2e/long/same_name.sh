#!/usr/bin/env bash
# Thousands of files whose name in the inbox others write to right away: none is lost. The same where the mount is in a
# PID namespace of its own, as in a container, and does not learn which thread calls.
. "$(dirname "$0")/../lib.sh"

vs_mount
python3 "$ROOT/tests/e2e/same_name.py" "$MNT" "$MNT" 3000
python3 "$ROOT/tests/e2e/same_name_at_once.py" "$MNT" "$MNT" 6000 --scan
vs_umount

need_root "makes a PID namespace"
unshare --pid --fork "$VSTACKFS" -f --data "$CASE_DIR/contained" "$MNT" 2>>"$CASE_DIR/vstackfs.err" &
await "$PATIENCE_S" exists "$MNT/inbox"
python3 "$ROOT/tests/e2e/same_name_at_once.py" "$MNT" "$MNT" 600 --scan
echo first >"$MNT/inbox/note"
echo more >>"$MNT/note"
equal "a new file of the library, written to" "$(cat "$MNT/note")" $'first\nmore'
umount "$MNT"
wait
