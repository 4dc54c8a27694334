#!/usr/bin/env bash
# The manual's reference of options is what the programs' tables give.
. "$(dirname "$0")/../lib.sh"

page=$ROOT/docs/reference/OPTIONS.md
"$ROOT/packaging/reference.py" "$BUILD" "$page" >"$WORK/current.md"
diff -u "$page" "$WORK/current.md" || fail "the reference is out of date; run: make reference"
