#!/usr/bin/env bash
# The manual's references of options and commands are what the programs' tables give.
. "$(dirname "$0")/../lib.sh"

page=$ROOT/docs/reference/OPTIONS.md
"$ROOT/packaging/reference.py" "$BUILD" "$page" >"$WORK/current.md"
diff -u "$page" "$WORK/current.md" || fail "the reference is out of date; run: make reference"

commands() { sed -n '/^Mounting:/,/^  help /p'; }
vs --help | commands >"$WORK/commands"
finds '^  recover ' "$WORK/commands"
commands <"$ROOT/docs/reference/COMMANDS.md" | diff -u - "$WORK/commands" || fail "the list of commands differs from --help"
