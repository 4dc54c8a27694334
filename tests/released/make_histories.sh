#!/usr/bin/env bash
# Makes histories.tar.xz for tests/e2e/cases/recover_histories.sh. Run it as root, with the programs of 1.2.0, which can still write the
# cluster formats without runs:
#
#   BUILD=PROGRAMS tests/released/make_histories.sh
#
# A cluster is recovered, rolled back to older metadata, and changed. Each directory of the archive has only the nodes of such a cluster,
# whose three histories have other blocks of session numbers. Rebuilt replicas use an old format until all are up; the fence then
# raises no counter.
OUT=$(realpath "$(dirname "$0")")/0dce9303
. "$(dirname "$0")/../e2e/recover_lib.sh"
seq -f %063.0f 10000 >holiday.mkv
DATA=/srv/cluster
FORMAT_WITHOUT_FENCE=7
export VSTACK_MAX_FORMAT=9

stop_cluster() {
    await "$PATIENCE_S" nodes_have_all_metadata
    cl_down
}

# The mount or the leader raises the counters. Their logs are deleted at a rollback.
await_raise() {
    await "$PATIENCE_S" grep -q 'earlier metadata is refused' "$DATA"/mounts/*/vstackfs.log "$DATA"/log/meta-*.log
}

begin_recovered() {
    rm -r "$DATA"
    cp -a recovered "$DATA"
}

write_third_and_roll_back() {
    cl_up
    cp holiday.mkv "$MNT/third"
    await_raise
    stop_cluster
    rm -r "$DATA/metas" "$DATA"/mounts/*/vstackfs.log "$DATA"/log/meta-*.log
    cp -a old "$DATA/metas"
    recover --dir "$DATA" --yes --keep
    VSTACK_MAX_FORMAT=$FORMAT_WITHOUT_FENCE cl_up
    absent "$MNT/second"
    mkdir "$MNT/after the rollback"
    vs_refused 'first run: vstackfs down' recover --dir "$DATA" --yes
    stop_cluster
}

keep_nodes() { # NAME
    mkdir -p "histories/$1"
    cp -a "$DATA/nodes" "histories/$1"
}

cl_up
cp holiday.mkv "$MNT/first"
stop_cluster
cp -a "$DATA/metas" old
cl_up
cp holiday.mkv "$MNT/second"
stop_cluster
rm -r "$DATA/metas"
recover --dir "$DATA" --yes
cp -a "$DATA" recovered

echo "== a late raise moves the sessions of the log to another block than its snapshot"
write_third_and_roll_back
cl_up
mkdir "$MNT/before the raise"
await_raise
await "$PATIENCE_S" nodes_have_all_metadata
cl_remount
mkdir "$MNT/after the raise"
stop_cluster
keep_nodes late_raise

echo "== two histories share a block, and the log continues without the replica that wrote the snapshot"
begin_recovered
write_third_and_roll_back
cp -a "$DATA" rolled_back
for id in 1 2 3; do
    rm -r "$DATA"
    cp -a rolled_back "$DATA"
    VSTACK_MAX_FORMAT=$FORMAT_WITHOUT_FENCE cl_daemons
    kill9_each meta_pid $id
    VSTACK_MAX_FORMAT=$FORMAT_WITHOUT_FENCE vs --cluster "$DATA/cluster.json" "$MNT"
    await "$PATIENCE_S" mkdir -p "$MNT/only in the log"
    await "$PATIENCE_S" nodes_have_all_metadata
    vs umount "$MNT"
    cl_down
    keep_nodes shared_block_$id
done

echo "== a restore has skipped a block, which the newest history takes"
begin_recovered
cl_up
vs backup backup --mount "$MNT"
cl_down
for id in 1 2 3; do vs restore backup --into "$DATA/metas/$id" --id $id --set-aside; done
write_third_and_roll_back
keep_nodes skipped_block

tar --sort=name --sparse -cf - histories | xz -9 >"$OUT/histories.tar.xz"
