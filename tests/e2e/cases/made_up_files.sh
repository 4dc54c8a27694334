#!/usr/bin/env bash
# The files that the mount makes up read whole in every way that programs use: their size is true when they are
# open, and each open sees one text.
. "$(dirname "$0")/../lib.sh"

vs_mount
echo "not complete" >"$MNT/inbox/film.mkv.part"
for n in 1 2; do
    timeout "$PATIENCE_S" "$ROOT/tests/e2e/read_ways.py" "$WORK" \
        "$MNT/.vstack/status" "$MNT/.vstack/inbox" "$MNT/inbox/.ignore" || fail "round $n"
done
vs_umount
