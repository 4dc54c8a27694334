#!/usr/bin/env bash
# When three home nodes fail, the metadata snapshot and log are lost. A mount writes them again without waiting for a
# change: one that runs, one that starts, and one of a cluster.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# salvages_from DIR...: these nodes alone have the root, the inbox and the album.
salvages_from() {
    vs salvage "${@/#/--from=}" --into "$WORK/meta" --dry-run --json >"$WORK/said" &&
        [ "$(jq .directories "$WORK/said")" = 3 ]
}

fill() {
    mkdir "$MNT/album"
    echo notes >"$MNT/album/notes"
    await "$PATIENCE_S" is_logged
}

mkdir "$WORK"/d{1..11}
vs_mount --disk="$WORK"/d{1..11}
fill
lose_disks "$WORK"/d{1..3}
await "$PATIENCE_S" salvages_from "$WORK"/d{4..8}
await "$PATIENCE_S" status_is .chunks_lost 0
vs_umount

lose_disks "$WORK"/d{4..6}
vs_mount
await "$PATIENCE_S" salvages_from "$WORK"/d{7..11}
vs_umount

rm -rf "$DATA"
default_timeouts cl_up --metas 1 --nodes 8
fill
homes=$(vs_status '.nodes | map(select(.fragments > 0) | .id) | .[:3] | join(" ")')
# shellcheck disable=SC2086  # three words
cl_kill9 $homes
others=()
for node in n{1..8}; do
    # shellcheck disable=SC2086
    has_word "$node" $homes || others+=("$DATA/nodes/$node")
done
equal "remaining nodes" ${#others[@]} 5
await "$PATIENCE_S" salvages_from "${others[@]}"
cl_down
