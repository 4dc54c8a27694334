#!/usr/bin/env bash
# A node with a checkpoint journal as released (tests/released/make_journal.sh) starts without a recovery.
# Changes, a kill and a stop do not rewrite its index, and without the journal it has the same fragments.
. "$(dirname "$0")/../node_lib.sh"

has_fragments() { # COUNT FIRST
    equal "fragments" "$(node_health .fragments)" "$1"
    node_list >"$WORK/list"
    equal "first fragment" "$(head -n 1 "$WORK/list")" "$(node_key "$2")"
    equal "get" "$(node_get "$(node_key 6000)" "$WORK/x")$(cat "$WORK/x")" 200x
}

for released in "$ROOT"/tests/released/*/journal.tar.xz; do
    python3 -c 'import sys, tarfile; tarfile.open(sys.argv[1]).extractall(sys.argv[2])' "$released" "$CASE_DIR"
    chown -R "$(id -u)" "$NODE_DATA"
    checkpoints=$(cksum "$NODE_DATA"/idx-*.ckpt)
    : >"$CASE_DIR/daemon.err"
    node_start
    has_fragments 5599 3
    ! grep recovered "$CASE_DIR/daemon.err" || fail "the journal was not used"
    equal "delete" "$(node_delete "$(node_key 3)")" 204
    daemon_kill9
    node_start
    has_fragments 5598 4
    daemon_stop
    equal "checkpoints" "$(cksum "$NODE_DATA"/idx-*.ckpt)" "$checkpoints"

    rm "$NODE_DATA"/idx-*.jnl
    node_start
    has_fragments 5598 4
    daemon_stop
    rm -r "$NODE_DATA"
done
