#!/usr/bin/env bash
# A key change through a mount that does not write the metadata log also returns only when the nodes have it.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

OTHER=$CASE_DIR/other
use_encryption
(umask 077 && echo 'the second key' >"$WORK/second")
cl_up --metas 1 --encrypt "${KEY[@]}"
await "$PATIENCE_S" is_logged
cl_mount "$OTHER" "${KEY[@]}"
vs key add "${KEY[@]}" --new-key-file "$WORK/second" --mount "$OTHER" >/dev/null
cl_kill9_all
umount -l "$MNT" "$OTHER"
vs salvage --from "$DATA" --key-file "$WORK/second" --into "$WORK/meta" --dry-run >"$WORK/said" ||
    fail "the nodes lack the key that was added: $(cat "$WORK/said")"
