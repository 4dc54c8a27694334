#!/usr/bin/env bash
# A backup in a real Ceph survives the loss of the machine, also during a run.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
. "$(dirname "$0")/../lost_machine_lib.sh"

port=$((20000 + RANDOM % 400 * 25))
at_exit() { "$ROOT/tests/support/ceph.sh" stop "$CASE_DIR/ceph"; }
rc=0
"$ROOT/tests/support/ceph.sh" start "$CASE_DIR/ceph" $port >"$CASE_DIR/ceph.out" || rc=$?
[ $rc -ne 77 ] || skip "$(tail -n 1 "$CASE_DIR/ceph.out")"
equal "exit code of the start" $rc 0
export S3_ENDPOINT=http://127.0.0.1:$port
lose_machines
