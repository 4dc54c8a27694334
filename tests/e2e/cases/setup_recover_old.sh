#!/usr/bin/env bash
# vstackfs recover on a machine from vstackfs setup whose system disk was rolled back: the replica has a quorum, but old metadata.
. "$(dirname "$0")/../deploy_lib.sh"

A=$CASE_DIR/alpha
MNT=$A/mnt
is_old() {
    dp_on alpha vstackfs recover --dry-run --json 2>>"$CASE_DIR/said" | jq -e '.action == "salvage"' >/dev/null
}

dp_machine alpha
dp_setup alpha --disk "$A/disk3"
echo first >"$MNT/first"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
dp_power_off alpha
cp -a "$A/data" "$WORK/old"
dp_power_on alpha
await "$PATIENCE_S" test -e "$MNT/first"
make_bytes "$WORK/video" $((CHUNK + 1000))
cp "$WORK/video" "$MNT/"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
dp_power_off alpha

rm -r "$A/data"
mv "$WORK/old" "$A/data"
dp_reconnect alpha
for unit in vstack-meta@1 vstack-node@n{1,2,3}; do dp_on alpha systemctl start "$unit"; done
await "$PATIENCE_S" is_old
dp_on alpha vstackfs recover --yes | finds "alpha is ready"
same "$WORK/video" "$MNT/video"
