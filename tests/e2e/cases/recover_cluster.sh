#!/usr/bin/env bash
# vstackfs recover for a cluster from vstackfs up: a power cut, a lost replica, replicas that were rolled back together, and a
# lost cluster.json.
. "$(dirname "$0")/../recover_lib.sh"
DATA=/srv/cluster

stop_cluster() {
    await "$PATIENCE_S" nodes_have_all_metadata
    cl_down
}

put_old_cluster_back() {
    rm -r "$DATA/metas"
    cp -a old/. "$DATA/"
}

cl_up
cp holiday.mkv "$MNT/"
recover --dir "$DATA" --yes
reports .action none

echo "== replicas that were killed are current"
cl_kill9_all
recover --dir "$DATA" --yes
reports .action none
force_umount "$MNT"
cl_up
stop_cluster
mkdir old
cp -a "$DATA/metas" "$DATA/cluster.json" old/

echo "== a lost replica is replaced"
rm -r "$DATA/metas/2"
recover_refused 'add --yes' --dir "$DATA"
recover --dir "$DATA" --yes
reports .action replace
mount_as_advised
await "$PATIENCE_S" cl_metas_are "up up up"
make_bytes second $((CHUNK + 1))
cp second "$MNT/"
stop_cluster

echo "== --keep, while old replicas run"
put_old_cluster_back
cl_daemons
is_old() {
    [ "$(vs recover --dir "$DATA" --json --dry-run --keep | jq -r .metadata)" = old ]
}
await "$PATIENCE_S" is_old
recover --dir "$DATA" --yes --keep
reports '[.metadata, .action] | tostring' '["old","keep"]'
mount_as_advised
same holiday.mkv "$MNT/holiday.mkv"
absent "$MNT/second"
cl_down

echo "== all replicas are old, and a disk has another path; the directory is found by its nodes"
put_old_cluster_back
mv "$DATA/nodes/n2" /srv/disk
recover --yes
reports '[.metadata, .action, .data] | tostring' '["old","salvage","/srv/cluster"]'
recover --yes
reports .action none
mount_as_advised
same second "$MNT/second"
await "$PATIENCE_S" cl_metas_are "up up up"
await "$PATIENCE_S" status_is '[.nodes[] | select(.state == "up")] | length' 5
cp second "$MNT/third"
stop_cluster

echo "== only the disks are left"
mv "$DATA"/nodes/* /srv/
rm -r "$DATA"
DATA=/var/lib/vstack
recover --yes
mount_as_advised
same second "$MNT/third"
status_is '[.nodes[] | select(.state == "up")] | length' 5
