#!/usr/bin/env bash
# The metadata snapshot and log keep two parity fragments whatever happens to schemes and nodes:
# salvage recovers everything without two of six nodes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# salvages_without_two: this ends with the library unmounted.
salvages_without_two() {
    local a b node from
    await "$PATIENCE_S" is_settled
    stop_logged
    for a in 1 3 5; do
        b=$((a + 1))
        from=()
        for node in 1 2 3 4 5 6; do
            [ $node = $a ] || [ $node = $b ] || from+=(--from "$WORK/$node")
        done
        vs salvage "${from[@]}" --into "$WORK/meta" --dry-run --json >"$WORK/said" ||
            fail "without nodes $a and $b: $(cat "$WORK/said")"
        equal "directories without nodes $a and $b" "$(jq .directories "$WORK/said")" "$directories"
    done
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir "$WORK"/{1..6} "$WORK/away"
vs_mount --disk="$WORK"/{1..6}
mkdir "$MNT/trip"
cp "$WORK/video" "$MNT/trip/a.ts"
await "$PATIENCE_S" is_logged
vs redundancy config cold=rs:4+1 single_parity=yes --mount "$MNT" >/dev/null
await "$PATIENCE_S" is_stored_as "$MNT/trip/a.ts" rs:4+1
vs redundancy config cold=rs:4+2 single_parity=no --mount "$MNT" >/dev/null
await "$PATIENCE_S" is_stored_as "$MNT/trip/a.ts" rs:4+2
directories=3
salvages_without_two

# A snapshot and a log that were written on two nodes, while single parity was allowed.
vs_mount
vs redundancy config cold=rs:4+1 single_parity=yes --mount "$MNT" >/dev/null
await "$PATIENCE_S" is_stored_as "$MNT/trip/a.ts" rs:4+1
stop_logged
mv "$WORK"/{1..4} "$WORK/away/"
vs_mount
mkdir "$MNT/while down"
await "$PATIENCE_S" is_logged
mkdir "$MNT/logged while down"
await "$PATIENCE_S" is_logged
mv "$WORK"/away/* "$WORK/"
await "$PATIENCE_S" is_settled
vs redundancy config cold=rs:4+2 single_parity=no --mount "$MNT" >/dev/null
await "$PATIENCE_S" is_stored_as "$MNT/trip/a.ts" rs:4+2
directories=5
salvages_without_two
