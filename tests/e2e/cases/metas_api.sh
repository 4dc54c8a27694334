#!/usr/bin/env bash
# The examples of docs/API.md for several replicas do what is written there; what replicas do not
# take from strangers.
. "$(dirname "$0")/../cluster_lib.sh"
plain_http "the examples use curl without a certificate"

cl_up --metas 3
python3 -c 'import sys; sys.stdout.write("film\n" * 1000000)' >"$WORK/film.mkv"
META_URL=$(jq -r '.metas[0].url' "$DATA/cluster.json")
export META_URL DATA
agree_on_leader() {
    local url
    for url in $(jq -r '.metas[].url' "$DATA/cluster.json"); do
        curl -sS -m "$PATIENCE_S" "$url/health" | jq .leader
    done | jq -es 'length == 3 and (unique | length == 1 and .[0] != null)'
}
await "$PATIENCE_S" agree_on_leader

# The examples show round 0 on all replicas. An upload during which the mount switches to the leader needs
# both phases instead, as the first one of a new cluster often does.
is_stored_in_round_0() {
    local id chunk
    rm -f "$MNT/film.mkv"
    cp "$WORK/film.mkv" "$MNT/film.mkv" || fail "cp"
    id=$(stat -c %i "$MNT/film.mkv")
    chunk=$(curl -sS -m "$PATIENCE_S" "$META_URL/manifest/$id" | jq -r '.chunks[0].id')
    curl -sS -m "$PATIENCE_S" "$META_URL/consensus/$chunk" |
        jq -e '[.replicas[] | [.accepted.round, .accepted.pid == .promised.pid]] | unique == [[0, true]]'
}
await "$PATIENCE_S" is_stored_in_round_0

# One is frozen, and named so; the others answer.
FROZEN_PID=$(meta_pid 3)
export FROZEN_PID
cd "$WORK" || exit
DOC_CONSOLE_AWAIT=1 python3 "$ROOT/tests/e2e/doc_console.py" "$ROOT/docs/API.md" replicas
cl_signal_metas CONT 3

python3 "$ROOT/tests/e2e/px_hostile.py" "${META_URL##*:}" "$(meta_pid 1)" \
    "$(jq -r .cluster "$DATA/cluster.json")"
same "$WORK/film.mkv" "$MNT/film.mkv"
cl_down
