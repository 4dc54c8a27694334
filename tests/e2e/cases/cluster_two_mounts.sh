#!/usr/bin/env bash
# Two mounts of one cluster: each sees what the other changes at once, and keeps it in its kernel until
# then; with the metadata silent the kernel keeps nothing.
. "$(dirname "$0")/../cluster_lib.sh"

OTHER=$CASE_DIR/other
mkdir -p "$OTHER"
plain_http "its client has no certificate"
cl_up --metas 1
timeout "$PATIENCE_S" "$VSTACKFS" --cluster "$DATA/cluster.json" --data "$CASE_DIR/other_data" "$OTHER" \
    >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err"
url=$(jq -r '.metas[0].url' "$DATA/cluster.json")
ROUNDS=${ROUNDS:-5} python3 "$ROOT/tests/e2e/two_mounts.py" "$MNT" "$OTHER" "$url"

# The other direction.
ROUNDS=1 python3 "$ROOT/tests/e2e/two_mounts.py" "$OTHER" "$MNT" "$url"

# Frozen metadata: within a second B's kernel stops answering from its cache. How soon B itself then answers proves
# nothing: it falls back to earlier responses once any of its requests has waited for META_HTTP_STALE_MS.
echo one >"$MNT/file"
other=$(cl_mount_pid "$OTHER")
await "$PATIENCE_S" cl_kernel_caches "$other" "$OTHER/file"
equal "size on the other mount" "$(stat -c %s "$OTHER/file")" 4
cl_signal_metas STOP 1
sleep 1.1
# The stat is not awaited: a late notice of the change can have taken the earlier response away, and then it needs the metadata.
kernel_asks_mount() {
    local worker early
    worker=$(vs_worker_pid "$other")
    send_signal STOP "$worker"
    stat -c %s "$OTHER/file" &>"$WORK/size" &
    sleep 0.5
    early=$(cat "$WORK/size")
    send_signal CONT "$worker"
    [ -z "$early" ]
}
timely kernel_asks_mount
await "$PATIENCE_S" kernel_asks_mount
cl_signal_metas CONT 1
await "$PATIENCE_S" test -s "$WORK/size"
equal "size when they go on" "$(cat "$WORK/size")" 4
