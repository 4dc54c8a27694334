#!/usr/bin/env bash
# CI never leaves out a test for data loss. Each other test has its turn, and the commit alone decides when.
. "$(dirname "$0")/../lib.sh"
cd "$ROOT"

entries() {
    grep -h '^[a-z]' "$@"
}
left_out_on() {
    VSTACK_COMMIT=$1 tests/tools/left_out.sh
}

for name in $(entries tests/e2e/{core,losses}.txt); do
    exists "tests/e2e/cases/$name.sh"
    refute grep -x "cases/$name" tests/slow.txt
done
for entry in $(entries tests/slow.txt); do
    [ -e "tests/e2e/$entry.sh" ] || [ -e "tests/unit/$entry.c" ] || exists "tests/contract/$entry.c"
done

for commit in {1..16}; do
    left_out_on "$commit" >"$WORK/left_out"
    equal "left out on the same commit" "$(left_out_on "$commit.dirty")" "$(cat "$WORK/left_out")"
    at_least "tests left out" "$(wc -l <"$WORK/left_out")" 1
    entries tests/slow.txt | grep -vxFf "$WORK/left_out" >>"$WORK/taken"
done
equal "tests that had their turn" "$(sort -u "$WORK/taken")" "$(entries tests/slow.txt | sort)"
