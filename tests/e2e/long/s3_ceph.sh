#!/usr/bin/env bash
# The object store of the tests is only what we believe of such servers. Here the same cases run on a real one: Ceph.
. "$(dirname "$0")/../lib.sh"

port=$((20000 + RANDOM % 400 * 25))
at_exit() { "$ROOT/tests/support/ceph.sh" stop "$CASE_DIR/ceph"; }
rc=0
"$ROOT/tests/support/ceph.sh" start "$CASE_DIR/ceph" $port >"$CASE_DIR/ceph.out" || rc=$?
[ $rc -ne 77 ] || skip "$(tail -n 1 "$CASE_DIR/ceph.out")"
equal "exit code of the start" $rc 0
export S3_ENDPOINT=http://127.0.0.1:$port S3_CEPH=$CASE_DIR/ceph
CMOCKA_TEST_FILTER='*(s3)' "$BUILD/tests/contract/node/store/test_chunk_store"
for name in s3_mount s3_salvage s3_server_killed s3_outage; do
    CASE_DIR=$CASE_DIR/$name bash "$ROOT/tests/e2e/cases/$name.sh"
done
