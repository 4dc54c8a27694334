#!/usr/bin/env bash
# In a cluster, the recording of a killed mount stays in the inbox as interrupted: no other mount publishes it. A file
# whose close fails in an outage of the metadata is committed, as interrupted, when the outage ends.
. "$(dirname "$0")/../cluster_lib.sh"
. "$ROOT/tests/e2e/recording_lib.sh"

OTHER=$CASE_DIR/other
bytes=$WORK/bytes size=$((CHUNK + 200000))
make_bytes "$bytes" $size
cl_daemons --metas 1
cl_mount "$MNT" -o lease=3
cl_mount "$OTHER" -o lease=3,commit=1
record "$OTHER/inbox/camera.ts" "$bytes" $size
committed "$MNT/inbox/camera.ts" $size
# A file that was flushed and is still open shows when the other mount has taken over the inbox.
exec 5>"$OTHER/inbox/flushed"
cat "$bytes" >&5
pid=$(cl_mount_pid "$OTHER")
kill -KILL "$pid"
await "$PATIENCE_S" process_gone "$pid"
exec 5>&-
end_recorders
force_umount "$OTHER"
await "$PATIENCE_S" test -e "$MNT/flushed"
is_interrupted "$MNT" camera.ts
same "$bytes" "$MNT/inbox/camera.ts"

default_timeouts cl_mount "$OTHER" -o lease=3,commit=3600
is_interrupted "$OTHER" camera.ts
head -c 1000 "$bytes" >"$WORK/small"
record "$OTHER/inbox/outage.log" "$bytes" 1000
cl_kill9_metas 1
end_recorders
await "$PATIENCE_S" grep -q 'outage.log: cannot be stored' "$OTHER.data/vstackfs.log"
cl_daemons
committed "$MNT/inbox/outage.log" 1000
same "$WORK/small" "$MNT/inbox/outage.log"
is_interrupted "$MNT" outage.log
