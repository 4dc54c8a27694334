#!/usr/bin/env bash
# vstackfs recover on a machine from vstackfs setup whose system disk was rolled back: the replica has a quorum, but old metadata.
. "$(dirname "$0")/../deploy_lib.sh"

A=$CASE_DIR/alpha
MNT=$A/mnt
is_old() {
    dp_on alpha vstackfs recover --dry-run --json 2>>"$CASE_DIR/said" | jq -e '.action == "salvage"' >/dev/null
}

roll_back() {
    dp_power_off alpha
    rm -r "$A/data" "${A:?}/etc"
    cp -a "$WORK/old" "$A/data"
    cp -a "$WORK/old etc" "$A/etc"
    dp_reconnect alpha
    for unit in vstack-meta@1 vstack-node@n{1,2,3}; do dp_on alpha systemctl start "$unit"; done
    await "$PATIENCE_S" is_old
}

dp_machine alpha
dp_setup alpha --disk "$A/disk3"
echo first >"$MNT/first"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
dp_power_off alpha
cp -a "$A/data" "$WORK/old"
cp -a "$A/etc" "$WORK/old etc"
dp_power_on alpha
await "$PATIENCE_S" test -e "$MNT/first"
make_bytes "$WORK/video" $((CHUNK + 1000))
cp "$WORK/video" "$MNT/"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
roll_back

echo "== --keep goes on with it, and a later recover merges the newer video"
dp_on alpha vstackfs recover --yes --keep | finds "alpha is ready"
exists "$MNT/first"
absent "$MNT/video"
echo second >"$MNT/second"
await "$PATIENCE_S" status_is '.brake | test("lacks changes")' true
dp_refused 'add --yes' dp_on alpha vstackfs recover
dp_on alpha systemctl stop vstackfs
equal "the action" "$(dp_on alpha vstackfs recover --yes --json | jq -r .action)" merge
same "$WORK/video" "$MNT/video"
equal "the file from in between" "$(cat "$MNT/second")" second
equal "the next action" "$(dp_on alpha vstackfs recover --yes --json | jq -r .action)" none
