#!/usr/bin/env bash
# In an encrypted cluster, a restore finds moved fragments and new nodes, and a later salvage
# recovers the files from before and after two restores of one backup.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# rebuild COMMAND...: stop the cluster, run the command for each replica, and start it.
rebuild() {
    local i
    await "$PATIENCE_S" is_logged
    cl_down
    for i in 1 2 3; do
        vs "$@" --into "$DATA/metas/$i" --id $i --set-aside >"$WORK/said" ||
            fail "$1 of replica $i: $(cat "$WORK/said")"
    done
    cl_up "${KEY[@]}"
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir "$WORK/new"
use_encryption
cl_up --metas 3 --encrypt "${KEY[@]}"
cp "$WORK/video" "$MNT/a.ts"
cp "$WORK/video" "$MNT/b.ts"
vs backup "$WORK/backup" --mount "$MNT"
vs redundancy set "$MNT/a.ts" replicate:3
vs node add "$WORK/new" --cluster "$DATA/cluster.json"
vs node drain n1 --cluster "$DATA/cluster.json"
await "$PATIENCE_S" is_stored_as "$MNT/a.ts" replicate:3
await "$PATIENCE_S" status_is '.nodes[] | select(.id == "n1") | .fragments' 0
echo before >"$MNT/before.txt"

for name in first second; do
    rebuild restore "$WORK/backup"
    same "$WORK/video" "$MNT/a.ts"
    same "$WORK/video" "$MNT/b.ts"
    absent "$MNT/before.txt"
    echo $name >"$MNT/$name.txt"
    await "$PATIENCE_S" is_logged
    echo $name >"$MNT/$name.log"
    await "$PATIENCE_S" is_settled
done

rebuild salvage --from "$DATA" --from "$WORK/new" "${KEY[@]}"
release_hold
for file in before.txt first.txt first.log second.txt second.log; do
    equal $file "$(cat "$MNT/$file")" "${file%.*}"
done
same "$WORK/video" "$MNT/a.ts"
same "$WORK/video" "$MNT/b.ts"
cl_down
