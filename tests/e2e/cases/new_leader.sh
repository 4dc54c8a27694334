#!/usr/bin/env bash
# A new leader does not count files as lost because the nodes have not responded to it yet, not even while its repair
# waits for a node that hangs. A restarted replica stops cleanly on SIGTERM.
. "$(dirname "$0")/../cluster_lib.sh"

# The repair reports of the other replicas, a line each. Only a leader has one.
repair_reports() {
    local url
    for url in "${others[@]}"; do curl -sf "$url/health" | jq -c '.repair // empty'; done
}
leader_reports() {
    repair_reports | jq -es "any($1)"
}
# For two seconds, the interval of the count.
no_loss_is_reported() {
    for _ in $(seq 20); do
        equal "lost chunks" "$(repair_reports | jq -s 'map(.chunks_lost) | add // 0')" 0
        moment 10
    done
}

# Except the main thread, which waits for it.
threads_without_sigterm_blocked() {
    local task mask
    for task in "/proc/$1/task"/*; do
        mask=$(sed -n 's/^SigBlk:\t//p' "$task/status" 2>/dev/null) || continue # It has ended.
        [ "${task##*/}" = "$1" ] || ((0x$mask >> ($(kill -l TERM) - 1) & 1)) || cat "$task/comm"
    done
}

cl_up --metas 3
cp "$(make_video mp4 small)" "$MNT/film.mp4"
cl_stored_as "$MNT/film.mp4" rs:3+2
leader=$(cl_leader)
mapfile -t others < <(jq -r ".metas[] | select(.id != \"$leader\") | .url" "$DATA/cluster.json")
mapfile -d '' replica <"/proc/$(meta_pid "$leader")/cmdline"
replica[0]=$VSTACK_META

# The timeouts are long, so a stopped node is slow, and not down.
cl_signal STOP n1 n2 n3
cl_kill9_metas "$leader"
await "$PATIENCE_S" leader_reports '.settings_age_ms > 0'
no_loss_is_reported
cl_signal STOP n4
cl_signal CONT n1 n2 n3
no_loss_is_reported
cl_signal CONT n4
await "$PATIENCE_S" leader_reports '.tolerates.of_nodes == 5 and .chunks_lost == 0'

"${replica[@]}" >"$WORK/meta.out" 2>"$WORK/meta.err" &
restarted=$!
await "$PATIENCE_S" grep -q ' ready on ' "$WORK/meta.out"
equal "threads that SIGTERM would kill" "$(threads_without_sigterm_blocked $restarted)" ""
kill $restarted
wait $restarted || fail "the replica ended with $?: $(tail -n 3 "$WORK/meta.err")"
