#!/usr/bin/env bash
# The mounts that cluster.json lists are those there are: what was unmounted makes room for others, and a
# mount that fails leaves no process and no number of one.
. "$(dirname "$0")/../cluster_lib.sh"

listed() { jq -r '[.mounts[].path] | join(" ")' "$DATA/cluster.json"; }

cl_up --metas 1 --nodes 1
equal "mounts" "$(listed)" "$MNT"
timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
jq '.mounts = [range(16) | {path: "/none/\(.)"}]' "$DATA/cluster.json" >"$WORK/full.json"
cp "$WORK/full.json" "$DATA/cluster.json" # as after 16 times `up` and `umount`
cl_up
equal "mounts after 16 others" "$(listed)" "$MNT"
mkdir "$CASE_DIR/second"
timeout "$PATIENCE_S" "$VSTACKFS" up --dir "$DATA" "$CASE_DIR/second" >"$WORK/said"
equal "two mounts" "$(listed)" "$MNT $CASE_DIR/second"
timeout "$PATIENCE_S" "$VSTACKFS" umount "$CASE_DIR/second"

# Another library on the mount point of one that was unmounted is not this cluster's to unmount.
timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
timeout "$PATIENCE_S" "$VSTACKFS" --data "$CASE_DIR/other" "$MNT" >"$WORK/said"
timeout "$PATIENCE_S" "$VSTACKFS" down --dir "$DATA"
is_mounted || fail "down unmounted another library"
equal "processes left by down" "$(our_node_pids)" ""
timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
cl_up
cl_down

mkdir "$CASE_DIR/used"
touch "$CASE_DIR/used/file"
vs_refused 'not empty' up --dir "$DATA" "$CASE_DIR/used"
equal "processes left by a failed mount" "$(our_pids; our_node_pids)" ""
equal "their numbers" "$(jq -c '[.metas[], .nodes[] | .pid // 0]' "$DATA/cluster.json")" "[0,0]"
equal "mounts after a failed mount" "$(listed)" ""
