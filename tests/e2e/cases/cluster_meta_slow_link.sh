#!/usr/bin/env bash
# The leader dies while the journal has many entries that no namespace has flushed. On a slow link, the next leader needs
# longer than any election timeout to fetch them. The election must still finish, with every change.
. "$(dirname "$0")/../cluster_lib.sh"

# The test changes its loopback interface, so that must not be the machine's.
[ "$(readlink /proc/self/ns/net)" != "$(readlink /proc/$PPID/ns/net)" ] || skip "it needs its own network namespace"

accepts_a_change() {
    touch "$MNT/file" 2>>"$CASE_DIR/touch.err"
}

# fail_over CHANGES BYTES: together, the calls must stay below JOURNAL_FLUSH_MAX changes.
fail_over() {
    local leader
    python3 -c 'import os, sys
for i in range(1, int(sys.argv[2]) + 1):
    os.setxattr(sys.argv[1], "user.count", str(i).rjust(int(sys.argv[3])).encode())' "$MNT/file" "$1" "$2"
    leader=$(cl_leader)
    tc qdisc add dev lo root tbf rate 10mbit burst 70k latency 2s || skip "this kernel cannot slow down a link"
    cl_kill9_metas "$leader"
    await "$PATIENCE_S" accepts_a_change
    tc qdisc del dev lo root
    cl_up
    cl_remount
    equal "the last change" "$(getfattr --only-values -n user.count "$MNT/file" | tr -d ' ')" "$1"
}

cl_up --metas 3
touch "$MNT/file"
fail_over 300 8000 # Each page takes longer than JOURNAL_RESEND_NS.
fail_over 2500 500
cl_down
