#!/usr/bin/env bash
# The exit code of `status` tells how things are, also in the moment after a store has vanished; films that
# cannot be read are named.
. "$(dirname "$0")/../lib.sh"

code_is() { # CODE ARGUMENT...
    local want=$1 got=0
    shift
    timeout "$PATIENCE_S" "$VSTACKFS" "$@" >"$CASE_DIR/said" 2>&1 || got=$?
    [ $got -eq "$want" ] || fail "vstackfs $*: exit code $got, expected $want: $(cat "$CASE_DIR/said")"
}
# status_becomes CODE TEXT: `status` waits half a second for the stores, and then uses their last known state.
status_becomes() {
    timely code_is "$1" status --mount "$MNT"
    await "$PATIENCE_S" reports "$@"
}
reports() { # CODE TEXT
    code_is "$1" status --mount "$MNT"
    says "$2"
}
says() {
    grep -qF -- "$1" "$CASE_DIR/said" || fail "it does not say '$1': $(cat "$CASE_DIR/said")"
}

vs_mount
mkdir "$MNT/Series"
make_bytes "$WORK/film" $((CHUNK + 5))
for i in 1 2 3; do cp "$WORK/film" "$MNT/Series/$i.ts"; done
echo small >"$MNT/small.txt"
for report in status nodes gc; do code_is 0 $report --mount "$MNT"; done

lose_disks "$DATA/nodes/n2"
status_becomes 3 "degraded: disk n2 is down"
await "$PATIENCE_S" reports 3 "All files can be read."
code_is 3 status --json --mount "$MNT"
code_is 0 nodes --mount "$MNT"
code_is 0 gc --mount "$MNT"
says "n2     is unreachable"
code_is 0 info "$MNT/Series/1.ts"
says "the file is readable"
code_is 1 safe "$MNT/Series/1.ts" # the original had better stay for now

lose_disks "$DATA/nodes/n3" "$DATA/nodes/n5"
status_becomes 4 "lost: 3 files cannot be read"
says "They need data from disks n2, n3, n5"
for i in 1 2 3; do says "- Series/$i.ts"; done
code_is 4 status --json --mount "$MNT"
equal "files named" "$(jq -c '[(.lost_files | sort), .lost_files_count, .lost_files_complete]' "$CASE_DIR/said")" \
    '[["Series/1.ts","Series/2.ts","Series/3.ts"],3,true]'
code_is 0 nodes --mount "$MNT"
code_is 0 info "$MNT/Series/1.ts"
says "part of the file is unreadable"
code_is 1 safe "$MNT/Series/1.ts"
code_is 1 status --mount "$WORK"
