#!/usr/bin/env bash
# Random operations on two mounts, each answer and the end held against a model. SEED=S OPERATIONS=N
# BYTES_MAX=B: the same again, for longer, or with small files alone (up to 64 KiB). FAULTS=freeze or kill:
# meanwhile one metadata replica after the other is frozen for a moment, or killed and started again.
# limit: 1800
. "$(dirname "$0")/../cluster_lib.sh"

OTHER=$CASE_DIR/other MODEL=$CASE_DIR/model

faults() {
    local id=1
    while [ ! -e "$CASE_DIR/ended" ]; do
        id=$((id % 3 + 1))
        echo "replica $id: $1"
        if [ "$1" = freeze ]; then
            cl_signal_metas STOP $id
            sleep 2 # as long as the fault lasts
            cl_signal_metas CONT $id
        else
            cl_kill9_metas $id
            cl_daemons
        fi
        await "$PATIENCE_S" all_replicas_agree
    done
}

# One fault at a time: the next one comes when all replicas have heard of the same leader.
all_replicas_agree() {
    local url
    [ "$(for url in $(jq -r '.metas[].url' "$DATA/cluster.json"); do
        curl -sS -m "$PATIENCE_S" "$url/health" | jq -r '"\(.majority) \(.leader)"'
    done | sort | uniq -c | awk '{ print $1, $2 }')" = "3 true" ]
}

cl_daemons --metas 3
cl_mount "$MNT"
cl_mount "$OTHER"
mkdir "$MODEL"
if [ -n "${FAULTS:-}" ]; then
    faults "$FAULTS" &
    faults=$!
fi
python3 "$ROOT/tests/e2e/two_mounts_random.py" "$MNT" "$OTHER" "${SEED:-1}" "${OPERATIONS:-400}" "$MODEL"
touch "$CASE_DIR/ended"
[ -z "${FAULTS:-}" ] || wait "$faults"
