# shellcheck shell=bash
# Helpers for cases that restore and salvage. Source it after lib.sh or cluster_lib.sh.

KEY=() # the options that unlock the library

use_encryption() {
    echo 'correct horse battery' >"$WORK/key"
    chmod 600 "$WORK/key"
    KEY=(--key-file "$WORK/key")
}

# is_logged: the nodes have every change of the metadata.
is_logged() {
    status_is .metadata_copy_lag_ms 0
}

# is_stored_as FILE SCHEME
is_stored_as() {
    [ "$(vs_info "$1" '.. | .stored_as? // empty')" = "$2" ]
}

# is_settled: all chunks are complete, and repair has nothing left to do. Conversions wait during a deletion hold.
is_settled() {
    status_is '[.chunks_lost, .chunks_degraded, .repair.chunks_due, (select(.brake | not) | .repair.chunks_to_recode)] | add' 0
}

has_no_orphans() {
    [ "$(vs gc --json --mount "$MNT" | jq '[.waiting, .nodes[].would_go] | add')" = 0 ]
}

# unknown_files: NAME=SIZE of each file that gc lists.
unknown_files() {
    vs gc --json --mount "$MNT" | jq -r '[.unknown_files[] | "\(.name)=\(.size)"] | sort | join(" ")'
}

# release_hold [--give-up-files]: gc --yes, and wait until it has deleted all that it will.
# shellcheck disable=SC2120  # Most callers have nothing to give up.
release_hold() {
    vs gc --yes "$@" --mount "$MNT" >/dev/null
    await "$PATIENCE_S" has_no_orphans
}

# The next three are for an embedded library. They end with the library mounted.
stop_logged() {
    await "$PATIENCE_S" is_logged
    vs_umount
}

# restore_and_mount BACKUP [ARGUMENT...]. It waits for the first snapshot of the new history.
restore_and_mount() {
    stop_logged
    vs restore "$@" --data "$DATA" --set-aside >"$WORK/said"
    vs_mount "${KEY[@]}"
    setfattr -n user.mounted -v "$RANDOM" "$MNT" # A change makes the snapshot due at once.
    await "$PATIENCE_S" is_logged
}

salvage_and_mount() {
    stop_logged
    vs salvage --from "$DATA" --into "$DATA/meta" --set-aside "${KEY[@]}" >"$WORK/said" ||
        fail "salvage: $(cat "$WORK/said")"
    vs_mount "${KEY[@]}"
    setfattr -n user.mounted -v "$RANDOM" "$MNT"
}

# tree_is NAME: the library equals the fingerprint in $WORK/NAME.
tree_is() {
    fingerprint "$MNT" | diff "$WORK/$1" - || fail "the library differs from '$1'"
}

fragments_on() {
    vs_status ".nodes[] | select(.id == \"$1\") | .fragments"
}

# names_hold COMMAND...: whatever its exit status, it reports the deletion hold with safe advice.
names_hold() {
    timeout "$PATIENCE_S" "$VSTACKFS" "$@" >"$WORK/said" 2>&1 </dev/null || :
    tr '\n' ' ' <"$WORK/said" | finds "deletion hold.*no file is missing.*vstackfs gc.*vstackfs recover" ||
        fail "vstackfs $*: $(cat "$WORK/said")"
    refute finds -- --yes <"$WORK/said"
}
