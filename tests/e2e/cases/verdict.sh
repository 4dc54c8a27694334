#!/usr/bin/env bash
# Each row of the table at the end injects one fault. While it lasts, status, nodes, doctor and the metrics must give the
# same verdict, with its exit code and cause. When it has ended, the verdict must return to "ok" without a write by a user.
# ROW=NAME runs one row.
# timely: every command answers within 5 s
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
no_trash "the row refused_deletes needs a deletion to reach the bucket"

need_root "it freezes file systems on loop devices"
default_timeouts
META_DISK=$CASE_DIR/meta NODE_DISK=$CASE_DIR/nodes
make_bytes "$WORK/video" $((CHUNK / 4))

eval "cluster_$(declare -f at_exit)"
at_exit() {
    local pid disk
    for disk in "$META_DISK" "$NODE_DISK"; do ! mountpoint -q "$disk" || fsfreeze -u "$disk" 2>/dev/null; done
    for pid in $(our_pids); do kill -CONT "$pid"; done
    cluster_at_exit
    for disk in "$META_DISK" "$NODE_DISK"; do ! mountpoint -q "$disk" || umount -l "$disk"; done
}

# ---- installations: start_NAME mounts $MNT, and stop_NAME ends it ------------------------------------

start_disks() {
    local i disks=()
    DATA=$META_DISK/data
    for i in 1 2 3 4 5; do
        mkdir "$NODE_DISK/$i"
        disks+=(--disk "$NODE_DISK/$i")
    done
    vs_mount "${disks[@]}"
}
stop_disks() {
    vs_umount
    rm -r "$NODE_DISK"/?
}

start_cluster() {
    DATA=$NODE_DISK/cluster
    cl_daemons --metas 3
    cl_mount "$MNT"
}
stop_cluster() {
    vs_umount
    cl_down
}

start_bucket() {
    DATA=$META_DISK/bucket
    s3_start
    s3_mount
}
stop_bucket() {
    vs_umount
    s3_kill
}

start_bucket_cluster() {
    DATA=$NODE_DISK/bucket_cluster
    s3_start
    cl_daemons --metas 1 --nodes 2
    despite_timeouts vs node add "s3://films/$PREFIX-cluster" --endpoint "$ENDPOINT" --credentials "$KEYS" --cluster "$DATA/cluster.json"
    cl_mount "$MNT"
    await "$PATIENCE_S" node_is n3 up
}
stop_bucket_cluster() {
    stop_cluster
    s3_kill
}

# ---- faults: inject_NAME and recover_NAME ------------------------------------------------------------

inject_hung_metadata_disk() { fsfreeze -f "$META_DISK"; }
recover_hung_metadata_disk() { fsfreeze -u "$META_DISK"; }

inject_hung_node_disks() { fsfreeze -f "$NODE_DISK"; }
recover_hung_node_disks() { fsfreeze -u "$NODE_DISK"; }

inject_full_metadata_disk() { fill_disk "$META_DISK"; }
recover_full_metadata_disk() { free_disk "$META_DISK"; }

inject_lost_disk() { lose_disks "$NODE_DISK/3"; }
recover_lost_disk() {
    mkdir -p "$NODE_DISK/3"
    paste_remedy node_down 'node replace'
}

inject_stopped_mount() { send_signal STOP "$(vs_worker_pid)"; }
recover_stopped_mount() { send_signal CONT "$(vs_worker_pid)"; }

# The command then checks the disk itself. A change that hangs in the root has the same effect as the signal.
inject_silent_mount_on_hung_disk() {
    inject_stopped_mount
    inject_hung_metadata_disk
}
recover_silent_mount_on_hung_disk() {
    recover_hung_metadata_disk
    recover_stopped_mount
}

inject_stopped_node() { cl_signal STOP n2; }
recover_stopped_node() { cl_signal CONT n2; }

inject_killed_node() { cl_kill9 n2; }
recover_killed_node() { paste_remedy node_down 'vstackfs up'; }

inject_killed_replicas() { cl_kill9_metas 1 3; }
recover_killed_replicas() { paste_remedy no_majority 'vstackfs up'; }

inject_stopped_replica() { cl_signal_metas STOP 2; }
recover_stopped_replica() { cl_signal_metas CONT 2; }

# Changes wait for the disk, on every thread that the first replica has for scripts.
inject_hung_cluster_disk() {
    local days url
    url=$(jq -r '.metas[0].url' "$DATA/cluster.json")
    fsfreeze -f "$NODE_DISK"
    WAITING=()
    for days in {11..18}; do
        curl -s -o /dev/null -d "{\"cold_days\":$days}" "$url/redundancy/config" &
        WAITING+=($!)
    done
}
recover_hung_cluster_disk() {
    fsfreeze -u "$NODE_DISK"
    wait "${WAITING[@]}" || : # They may have timed out.
}

# The kernel has not yet asked this mount for anything.
inject_no_majority() {
    vs_umount
    cl_mount "$MNT"
    cl_signal_metas STOP 1 3
}
recover_no_majority() { cl_signal_metas CONT 1 3; }

inject_emptied_replica() {
    local command
    mapfile -d '' command <"/proc/$(meta_pid 2)/cmdline"
    has_word --new "${command[@]}" || command+=(--new)
    cl_kill9_metas 2
    find "$DATA/metas/2" -mindepth 1 -delete
    # It asks the others whether they know it, which must not time out by chance.
    VSTACK_MIN_TIMEOUT=$PATIENCE_S "${command[@]}" >"$WORK/emptied.log" 2>&1 &
    EMPTIED_PID=$!
}
recover_emptied_replica() {
    EMPTIED_REMEDY=$(remedy_of replica_empty replace-meta)
    kill -TERM "$EMPTIED_PID"
    wait "$EMPTIED_PID"
    VSTACK_MIN_TIMEOUT=$PATIENCE_S eval "${EMPTIED_REMEDY/#vstackfs/vs}"
}

inject_bucket_quota() {
    s3_faults '{"quota":100000}'
    refute cp "$WORK/video" "$MNT/refused"
}
recover_bucket_quota() { s3_faults '{}'; }

# `safe` reads from the bucket, whatever is cached.
inject_archived_objects() {
    s3_faults '{"archived":true}'
    await "$PATIENCE_S" read_fails
}
read_fails() { refute reported vs safe "$MNT/video" && status_is .cause node_error; }
recover_archived_objects() { s3_faults '{}'; }
inject_archived_cluster_objects() { inject_archived_objects; }
recover_archived_cluster_objects() { s3_faults '{}'; }

inject_refused_deletes() {
    await "$PATIENCE_S" cp "$WORK/video" "$MNT/deleted" # Uploads avoid a node for a moment after it was full.
    s3_faults '{"keep":"AccessDenied"}'
    rm "$MNT/deleted"
}
recover_refused_deletes() { s3_faults '{}'; }

# ---- checks ------------------------------------------------------------------------------------------

# answers FILE CODE COMMAND...: it exits with this code; its output is in FILE.
answers() {
    local file=$1 want=$2 got=0 began=${EPOCHREALTIME/./}
    shift 2
    timeout "$PATIENCE_S" "$@" >"$file" 2>&1 || got=$?
    [ $((${EPOCHREALTIME/./} - began)) -le 5000000 ] || echo "$*" >>"$WORK/slow"
    [[ $got =~ ^($want)$ ]]
}

# These use the STATE, CODE, CAUSE and ADVICE of the row.
has_verdict() {
    jq -e --arg state "$STATE" --arg cause "$CAUSE" --arg advice "$ADVICE" \
        '(.state | test("^(\($state))$")) and (.cause | test("^(\($cause))$")) and (.advice | test($advice))' "$1"
}
view_status() { answers "$1" "$CODE" "$VSTACKFS" status --json --mount "$MNT" && has_verdict "$1"; }
view_cluster() { answers "$1" "$CODE" "$VSTACKFS" status --json --cluster "$DATA/cluster.json" && has_verdict "$1"; }
view_nodes() { answers "$1" 0 "$VSTACKFS" nodes --json --mount "$MNT" && has_verdict "$1"; }
view_nodes_fail() { answers "$1" 1 "$VSTACKFS" nodes --mount "$MNT" && grep -E "$ADVICE" "$1"; }
view_doctor() {
    answers "$1" 3 "$VSTACKFS" doctor --json "$MNT/" &&
        jq -e --arg advice "^($STATE): .*$ADVICE" 'any(.findings[] | select(.check == "verdict"); "\(.what) \(.mend)" | test($advice))' "$1" &&
        jq -e 'all(.findings[].mend // empty; test("vstackfs status") | not)' "$1"
}
view_metrics() {
    answers "$1" 0 cat "$MNT/.vstack/metrics" && grep -xE "vstack_mount_verdict.state=\"($STATE)\". 1" "$1" &&
        grep -xE "vstack_mount_verdict_cause.cause=\"($CAUSE)\". 1" "$1"
}
# The page of a replica advises for a cluster on several machines.
view_page() {
    DATA=$DATA answers "$1" 0 bash -c "$(declare -f curl); curl -sf \"\$1\"" - "$(jq -r '.metas[0].url' "$DATA/cluster.json")/verdict" && ADVICE='' has_verdict "$1"
}

# all_show VIEW...: they are awaited at the same time, because each may take seconds.
all_show() {
    local view pids=() i=0
    for view in "$@"; do
        await "$PATIENCE_S" "view_$view" "$WORK/$view.out" &
        pids+=($!)
    done
    for view in "$@"; do
        wait "${pids[i++]}" || fail "$FAULT: $view does not show $STATE, $CAUSE, '$ADVICE': $(head -c 3000 "$WORK/$view.out")"
    done
}

is_ok() {
    STATE=ok CODE=0 CAUSE=none ADVICE='' all_show "$@"
}

# row INSTALLATION FAULT STATE CODE CAUSE ADVICE [VIEW...]: STATE to ADVICE are regular expressions. Neighbouring rows share
# their installation, which holds one file, $MNT/video.
row() {
    local installation=$1 FAULT=$2 STATE=$3 CODE=$4 CAUSE=$5 ADVICE=$6 views=("${@:7}") began=$SECONDS
    [ "${ROW:-$FAULT}" = "$FAULT" ] || return 0
    [ ${#views[@]} -gt 0 ] || views=(status nodes doctor metrics)
    if [ "$installation" != "$RUNNING" ]; then
        [ -z "$RUNNING" ] || "stop_$RUNNING"
        RUNNING=$installation
        "start_$installation"
        despite_timeouts cp "$WORK/video" "$MNT/video"
        is_ok status
    fi
    "inject_$FAULT"
    all_show "${views[@]}"
    "recover_$FAULT"
    if has_word cluster "${views[@]}"; then is_ok status cluster; else is_ok status; fi
    timely equal "commands that took more than 5 s" "$(cat "$WORK/slow")" ""
    echo "$FAULT: $((SECONDS - began)) s"
}

small_disk "$META_DISK" 300M
small_disk "$NODE_DISK" 2G
RUNNING=
: >"$WORK/slow"
ALL=(status cluster nodes doctor metrics page)

row disks hung_metadata_disk degraded 3 metadata_disk 'disk of the metadata does not respond \(.*/meta/data\)'
row disks hung_node_disks degraded 3 node_disk 'Disks n1, n2, n3, n4, n5 are not responding'
row disks full_metadata_disk degraded 3 metadata_full 'Free some space on the disk of .*/meta/data'
row disks lost_disk degraded 3 node_down 'vstackfs node replace n3 .*/nodes/3'
row disks stopped_mount down 4 mount_not_responding 'The mount does not respond \(.*/mnt/?\)' status nodes_fail doctor
row disks silent_mount_on_hung_disk down 4 mount_not_responding 'data directory \(.*/meta/data\) does not respond' status
row cluster stopped_node degraded 3 node_down 'n2 is down.*vstackfs up --dir .*/nodes/cluster' "${ALL[@]}"
row cluster killed_node degraded 3 node_down 'n2 is down' status
row cluster killed_replicas down 4 no_majority 'replicas 1, 3 are down' status
row cluster stopped_replica degraded 3 replica_down 'Metadata replica 2 is down' "${ALL[@]}"
# Reads continue while the leader stays. If a stall of the machine deposes it, frozen disks cannot elect another.
row cluster hung_cluster_disk 'degraded|down' '3|4' 'metadata_disk|no_leader|no_majority|metadata_not_responding' \
    'The disk of metadata replicas 1, 2, 3 does not respond' "${ALL[@]}"
row cluster no_majority down 4 no_majority 'replicas 1, 3 are down' status cluster nodes doctor metrics
row cluster emptied_replica degraded 3 replica_empty 'vstackfs up --dir .*/nodes/cluster --replace-meta 2' "${ALL[@]}"
row bucket bucket_quota degraded 3 node_error 'is full \(XMinioAdminBucketQuotaExceeded\)'
row bucket archived_objects degraded 3 node_error 'archived objects.*InvalidObjectState'
row bucket refused_deletes degraded 3 node_error 'Cannot delete from bucket films .*AccessDenied'
row bucket_cluster archived_cluster_objects degraded 3 node_error 'error of n3: .*InvalidObjectState' "${ALL[@]}"

[ -n "$RUNNING" ] || fail "there is no row $ROW"
"stop_$RUNNING"
