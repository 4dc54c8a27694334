#!/usr/bin/env bash
# A password that is typed is not shown, and must be typed twice alike; Ctrl-C ends the question, not the terminal.
. "$(dirname "$0")/../lib.sh"

users=$WORK/users
add() { # add NAME STEP...: exit code 254 is SIGINT
    local name=$1
    shift
    code=0
    python3 "$ROOT/tests/e2e/terminal.py" "$@" -- \
        "$VSTACKFS" web-user add "$name" --web-users "$users" >"$CASE_DIR/said" 2>&1 || code=$?
}

add anna see='Password: ' key='correct horse\n' see='Once more: ' key='correct horse\n'
equal "exit code" "$code" 0
finds anna "$users" || fail "she is not in the file: $(cat "$CASE_DIR/said")"
refute finds 'correct horse' "$users"
add bob see='Password: ' key='battery staple\n' see='Once more: ' key='battery stable\n' see='two different passwords'
equal "exit code after a slip" "$code" 1
add carl see='Password: ' key='batt\x03'
equal "exit code after Ctrl-C" "$code" 254
refute finds 'bob|carl' "$users"
