#!/usr/bin/env bash
# vstackfs recover with a single replica: the machine that ran setup is gone, and its disks move to the other one. The
# library is encrypted. When that machine comes back with its old replica, it follows the recovered cluster.
. "$(dirname "$0")/../deploy_lib.sh"

A=$CASE_DIR/alpha B=$CASE_DIR/beta
recover() {
    dp_on beta vstackfs recover "$@"
}

for name in alpha beta; do dp_machine $name; done
(umask 077 && echo "the right key" >"$WORK/key" && echo "another key" >"$WORK/wrong")
make_bytes "$WORK/video" $((CHUNK + 1000))
dp_setup alpha --disk "$A/disk3" --encrypt --key-file "$WORK/key"
dp_join beta --key-file "$WORK/key"
MNT=$B/mnt
await "$PATIENCE_S" status_is '[.nodes[] | select(.state == "up")] | length' 5
mkdir "$MNT/album"
cp "$WORK/video" "$MNT/album/video"
echo notes >"$MNT/album/notes"
for MNT in "$A/mnt" "$B/mnt"; do await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0; done
# The snapshot is older than beta's nodes. Repair copies its key slots to them.
await "$PATIENCE_S" grep -aqr '"wrapped":' "$B/disk1" "$B/disk2"

# ---- refusals change nothing ----
dp_refused "its replicas have a quorum" recover alpha --force
recover --yes | finds "the metadata is not lost"
equal "the action" "$(recover --json | jq -r .action)" none
dp_power_off alpha
ip -n beta neighbour flush all
cp "$B/etc/machines.json" "$WORK/machines.json"
dp_refused "add alpha to this command" recover --force
dp_refused "no machine or node named 'alhpa'" recover alhpa
dp_refused "to accept the losses, add --force" recover alpha --yes
dp_refused "holds no node" recover alpha --disk "$B/disk3"
for n in 1 2 3; do mv "$A/disk$n" "$B/old$n"; done
moved=(--disk "$B/old1" --disk "$B/old2" --disk "$B/old3")
dp_on beta systemctl stop vstack-node@n5
dp_refused "node n5 on beta does not respond" recover alpha "${moved[@]}" --yes
dp_on beta systemctl start vstack-node@n5
refute recover alpha "${moved[@]}" --yes --key-file "$WORK/wrong"
recover alpha "${moved[@]}" --dry-run | finds "nothing was written"
equal "losses" "$(recover alpha "${moved[@]}" --dry-run --json | jq .lost)" 0
same "$WORK/machines.json" "$B/etc/machines.json"
equal "directories of beta" "$(ls "$B/data")" mount

# ---- the recovery ----
dp_refused "add --yes" recover alpha "${moved[@]}"
recover alpha "${moved[@]}" --yes | finds "2 machines, 5 disks and 1 metadata replica"
same "$WORK/video" "$MNT/album/video"
equal "small file" "$(cat "$MNT/album/notes")" notes
cp "$WORK/video" "$MNT/later"
dp_refused "its replicas have a quorum" recover alpha beta

# ---- the old replica comes back, at first without its agent ----
dp_reconnect alpha
dp_on alpha systemctl start vstack-meta@1
node_accepts() {
    dp_on alpha curl -fsS --cacert "$1/ca.crt" --cert "$1/own.crt" --key "$1/own.key" --connect-to ::beta:7001 \
        https://n4.node.vstack/list >/dev/null
}
node_accepts "$B/etc/tls/meta-2"
refute node_accepts "$A/etc/tls/meta-1"
dp_power_on alpha
await "$PATIENCE_S" test -e "$A/mnt/later"
same "$WORK/video" "$A/mnt/later"
await "$PATIENCE_S" test ! -e "$A/etc/meta-1.conf"
refute dp_on alpha systemctl is-active vstack-meta@1
exists "$A/data/meta/namespace/CURRENT"
