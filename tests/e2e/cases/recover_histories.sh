#!/usr/bin/env bash
# A cluster is recovered, rolled back to older metadata, changed, and recovered again. That must give the files of all three histories,
# whichever blocks of session numbers they have. The cluster has no runs, as with version 1.1.
# Rebuilt replicas use an old format until all are up; the fence then raises no counter.
. "$(dirname "$0")/../recover_lib.sh"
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

# Only the nodes are left.
recover_again() {
    mv -T "$DATA/metas" "$DATA/metas.aside"
    recover --dir "$DATA" --yes
    mount_as_advised
    for name in first second third; do same holiday.mkv "$MNT/$name"; done
    exists "$MNT/after the rollback"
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
vs_refused 'add --yes' recover --dir "$DATA"
recover_again
exists "$MNT/before the raise"
exists "$MNT/after the raise"
cl_down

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
    recover_again
    exists "$MNT/only in the log"
    cl_down
done

echo "== a restore has skipped a block, which the newest history takes"
begin_recovered
cl_up
vs backup backup --mount "$MNT"
cl_down
for id in 1 2 3; do vs restore backup --into "$DATA/metas/$id" --id $id --set-aside; done
write_third_and_roll_back
recover_again
