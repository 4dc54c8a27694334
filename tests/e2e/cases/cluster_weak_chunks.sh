#!/usr/bin/env bash
# Three nodes are silent during an upload, but pass their health checks, so no replica sees them down. `status` reports the
# reduced redundancy, and the leader repairs the chunks although the mount is killed.
. "$(dirname "$0")/../cluster_lib.sh"

set_faults() { # JSON
    local url
    for url in $(jq -r '.nodes[:3][].url' "$DATA/cluster.json"); do
        curl -sSf -m "$PATIENCE_S" -o "$CASE_DIR/said" -X PUT -d "$1" "$url/faults"
    done
}

make_bytes "$WORK/video" $((CHUNK + 4321))
cl_daemons --metas 3 --allow-faults
default_timeouts cl_mount "$MNT"
await "$PATIENCE_S" status_is '"\(.state) \(.repair.state)"' "ok idle"
# A new leader checks all chunks again when the nodes first respond to it. That pass must not be the one that repairs.
sleep 2.5 # longer than HEAL_LOOK_NS
await "$PATIENCE_S" status_is .repair.state idle

set_faults '{"hang":{}}'
despite_timeouts cp "$WORK/video" "$MNT/video"
eventually_equal "state of the video" degraded vattr "$MNT/video" state
await "$PATIENCE_S" status_is '.state != "ok" and .chunks_degraded >= 2' true
kill -KILL "$(cl_mount_pid "$MNT")"
force_umount "$MNT"
set_faults '{"profile":"normal"}'

cl_mount "$MNT"
await "$PATIENCE_S" status_is '"\(.state) \(.chunks_degraded)"' "ok 0"
cl_stored_as "$MNT/video" rs:3+2 # A repair between the returns of the nodes gives a narrower scheme first.
cl_kill9 n4 n5 # the nodes that held the only two copies
same "$WORK/video" "$MNT/video"
