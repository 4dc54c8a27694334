#!/usr/bin/env bash
# `gc --yes` is the first change after a salvage. It deletes the earlier histories, so the nodes must have the merged metadata before.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

survives_loss_of_metadata() {
    vs_kill9
    rm -r "$DATA"/meta*
    # The kill may have torn the record that has the release.
    vs salvage --from "$DATA" --into "$DATA/meta" >"$WORK/said" || finds "newest record .* is incomplete" <"$WORK/said"
    vs_mount
    equal "the files" "$(cat "$MNT/before.txt" "$MNT/after.txt")" $'before\nafter'
}

vs_mount
vs backup "$WORK/backup" --mount "$MNT"
echo before >"$MNT/before.txt"
restore_and_mount "$WORK/backup"
echo after >"$MNT/after.txt"
stop_logged
vs salvage --from "$DATA" --into "$DATA/meta" --set-aside
vs_mount

echo "== the disk of the metadata fails just after the release"
release_hold
survives_loss_of_metadata

echo "== the same if a script releases the hold, and does not wait for the snapshot"
echo '{"command":"gc","yes":true}' >"$MNT/.vstack/control"
await "$PATIENCE_S" has_no_orphans
survives_loss_of_metadata

echo "== one release leaves nothing of the old log"
release_hold
echo later >"$MNT/later.txt"
await "$PATIENCE_S" is_logged
await "$PATIENCE_S" has_no_orphans
vs_umount
