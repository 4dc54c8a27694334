#!/usr/bin/env bash
# vstackfs recover with three replicas: two machines are cut off, and come back with a quorum of old replicas. Then all
# three lose their metadata, and a machine that missed a change of the list recovers.
. "$(dirname "$0")/../deploy_lib.sh"

replicas_are() {
    dp_status_is "$1" '[.metas[] | select(.state == "up") | .id | tostring] | sort | join(" ")' "$2"
}

make_bytes "$WORK/video" $((CHUNK + 1000))
dp_cluster
MNT=$CASE_DIR/alpha/mnt
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" replicas_are gamma "1 2 3"
await "$PATIENCE_S" dp_status_is gamma .tolerates.machines 1
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0

# ---- two replicas are a quorum, and one is not ----
dp_on alpha systemctl stop vstack-meta@1
dp_refused "have a quorum" dp_on gamma vstackfs recover alpha beta gamma --force
dp_on beta systemctl stop vstack-meta@2
for name in alpha beta; do dp_on $name systemctl stop vstack-agent; done
# Replica 3 needs an election timeout to notice that it is alone. Until then, `recover` reads the fence from it, and times out.
asks_for_beta() {
    ! default_timeouts dp_on gamma vstackfs recover --yes alpha &>"$WORK/refused" || fail "recover ran without beta"
    ! grep -q "have a quorum" "$WORK/refused"
}
await "$PATIENCE_S" asks_for_beta
finds "add beta to this command" <"$WORK/refused"
dp_on gamma vstackfs recover --yes alpha beta >"$WORK/recovered" &
await "$PATIENCE_S" grep -q "Starting node" "$WORK/recovered"

# ---- the old quorum comes back before its machines have followed ----
dp_on alpha systemctl start vstack-meta@1
dp_on beta systemctl start vstack-meta@2
await "$PATIENCE_S" replicas_are beta "1 2"
for name in alpha beta; do dp_on $name systemctl start vstack-agent; done
wait $!
finds "3 machines, 6 disks and 3 metadata replicas" <"$WORK/recovered"
for name in alpha beta gamma; do await "$PATIENCE_S" replicas_are $name "4 5 6"; done
dp_on alpha systemctl start vstackfs
same "$WORK/video" "$MNT/video"
for dir in alpha/data/meta beta/data/meta-2 gamma/data/meta-3; do exists "$CASE_DIR/$dir/namespace/CURRENT"; done

# ---- all three are lost, and beta has an outdated list ----
cp "$CASE_DIR/beta/etc/machines.json" "$WORK/outdated.json"
dp_on alpha vstackfs node add "gamma:$CASE_DIR/gamma/disk3"
cp "$WORK/video" "$MNT/later"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
for name in alpha beta gamma; do
    dp_power_off $name
    rm -r "$CASE_DIR/$name"/data/meta*
done
cp "$WORK/outdated.json" "$CASE_DIR/beta/etc/machines.json"
for name in alpha beta gamma; do dp_power_on $name; done
for node in alpha/1 alpha/2 beta/3 beta/4 gamma/5 gamma/6 gamma/7; do
    dp_on "${node%/*}" systemctl start "vstack-node@n${node#*/}"
done
dp_on beta vstackfs recover --yes alpha beta gamma >"$WORK/recovered"
finds "from 7 of 7 nodes" <"$WORK/recovered"
finds "3 machines, 7 disks and 3 metadata replicas" <"$WORK/recovered"
dp_await_mount alpha
same "$WORK/video" "$MNT/video"
same "$WORK/video" "$MNT/later"
await "$PATIENCE_S" dp_status_is alpha .tolerates.machines 1

dp_on beta vstackfs recover | finds 'is not lost'
