#!/usr/bin/env bash
# A key change succeeds only when the nodes have it, so that salvage accepts the new key at once.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

opens_nodes() { # KEY_FILE
    vs salvage --from "$DATA" --key-file "$1" --into "$WORK/meta" --dry-run >"$WORK/said"
}

set_nodes() { # drain|use
    local node
    for node in n1 n2 n3 n4; do vs node "$1" $node --mount "$MNT" >/dev/null; done
}

ls_warns() { "$VSTACKFS" key ls --mount "$MNT" 2>&1 | finds 'warning: the nodes'; }
ls_is_silent() { ! ls_warns; }

use_encryption
(umask 077 && echo 'the second key' >"$WORK/second")
vs_mount --encrypt "${KEY[@]}"
vs key add "${KEY[@]}" --new-key-file "$WORK/second" --mount "$MNT" >/dev/null
refute ls_warns
vs_kill9
opens_nodes "$WORK/second" || fail "the nodes lack the key that was added: $(cat "$WORK/said")"

vs_mount "${KEY[@]}"
set_nodes drain # One node is too few for new chunks.
refute default_timeouts vs key remove 1 --key-file "$WORK/second" --mount "$MNT" >"$WORK/said"
grep -q 'not yet on the nodes' "$CASE_DIR/vstackfs.err" || fail "key remove gave no reason"
refute grep -q removed "$WORK/said"
ls_warns || fail "key ls does not warn"
vs_remount --key-file "$WORK/second"
ls_warns || fail "key ls does not warn after a restart"
set_nodes use
await "$PATIENCE_S" ls_is_silent
vs_umount
opens_nodes "$WORK/second"
refute opens_nodes "$WORK/key"
