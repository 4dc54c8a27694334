#!/usr/bin/env bash
# SIGHUP ends nothing and opens the log anew: of a mount, a metadata replica and a storage node; and the
# example for logrotate does so with all of them.
. "$(dirname "$0")/../cluster_lib.sh"
command -v logrotate >/dev/null || skip "logrotate is not installed"

single=$CASE_DIR/single
mkdir "$single.mnt"
timeout "$PATIENCE_S" "$VSTACKFS" --data "$single" "$single.mnt" >"$WORK/out"
cl_up --metas 1 --nodes 1

own=$(find "$DATA/mounts" -name vstackfs.log)
logs=("$single/vstackfs.log" "$own" "$DATA/log/n1.log" "$DATA/log/meta-1.log")
for log in "${logs[@]}"; do
    exists "$log"
    echo "before the rotation" >>"$log" # an empty one is not rotated
done
before="$(node_pid n1) $(meta_pid 1) $(vs_pid) $(<"$single/lock")"

sed -e "s|/var/lib/vstack/|$single/|; s|/srv/vstack/|$DATA/|g" "$ROOT/mount-examples/logrotate" >"$WORK/logrotate"
chmod 644 "$WORK/logrotate"
timeout "$PATIENCE_S" logrotate --force --state "$WORK/state" "$WORK/logrotate" >"$WORK/said" 2>&1 ||
    fail "logrotate: $(cat "$WORK/said")"
for log in "${logs[@]}"; do
    await 10 test -e "$log"
    grep -q "before the rotation" "$log.1" || fail "$log was not rotated"
    refute grep -q "before the rotation" "$log"
done

# All of them run on, as the same processes, and their next lines go to the new files.
equal "processes" "$(node_pid n1) $(meta_pid 1) $(vs_pid) $(<"$single/lock")" "$before"
echo text >"$single.mnt/text"
equal "content" "$(cat "$single.mnt/text")" text
ls "$MNT" >"$WORK/out"
timeout "$PATIENCE_S" "$VSTACKFS" umount "$single.mnt"
cl_down
for log in "${logs[@]}"; do
    grep -q 'stop' "$log" || fail "$log has no line about the end: $(cat "$log")"
done
