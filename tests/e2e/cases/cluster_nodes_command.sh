#!/usr/bin/env bash
# vstackfs nodes, by the mount and without one: a node that is killed is said to be down, and what to do; a
# frozen replica of the metadata, be it the leader, or the loss of the majority keeps nobody from listing;
# with no replica left it is a sentence. vstackfs status --cluster says who the replicas are. An upgrade of the
# package restarts replicas and nodes while films play.
# timely: each report is right at the first attempt
. "$(dirname "$0")/../cluster_lib.sh"

FILE=$DATA/cluster.json
ALL_UP="n1 up n2 up n3 up n4 up n5 up"

states() { # states --cluster FILE | --mount MNT
    vs nodes --json "$@" | jq -er '[.nodes[] | "\(.id) \(.state)"] | sort | join(" ")'
}

states_are() {
    [ "$(states --cluster "$FILE")" = "$1" ]
}

cluster_status() {
    reported vs status --json --cluster "$FILE" | jq -er "$1"
}

cl_up --metas 3 --nodes 5
await "$PATIENCE_S" states_are "$ALL_UP"
eventually_equal "states by the mount" "$ALL_UP" states --mount "$MNT"
eventually_equal "state" ok cluster_status .state
eventually_equal "replicas" "1 up 2 up 3 up" cluster_status '[.metas[] | "\(.id) \(.state)"] | join(" ")'
reports_same_leader() {
    [ "$(cluster_status '.metas[] | select(.role == "leader") | .id')" = "$(cl_leader)" ]
}
await "$PATIENCE_S" reports_same_leader
addresses() {
    vs nodes --json --cluster "$FILE" | jq -c '[.nodes[].address] | sort'
}
eventually_equal "addresses" "$(jq -c '[.nodes[].url] | sort' "$FILE")" addresses

# A node is killed.
cl_kill9 n3
await "$PATIENCE_S" states_are "${ALL_UP/n3 up/n3 down}"
problems() {
    vs nodes --cluster "$FILE" | sed -n 's/^! \([^(]*\) (.*/\1/p'
}
eventually_equal "problems" "Disk n3 is down" problems
vs nodes --cluster "$FILE" | finds -F "vstackfs up --dir $DATA"

# The leader is frozen: the others say it, of a cluster that is degraded.
default_timeouts
cl_remount
leader=$(cl_leader)
cl_signal_metas STOP "$leader"
eventually_equal "states with a frozen leader" "${ALL_UP/n3 up/n3 down}" states --cluster "$FILE"
eventually_equal "states by the mount with a frozen leader" "${ALL_UP/n3 up/n3 down}" states --mount "$MNT"
eventually_equal "frozen" down cluster_status ".metas[] | select(.id == \"$leader\") | .state"
eventually_equal "state" degraded cluster_status .state

# A second one: no majority, and the last one still says what it hears; then none.
second=$((leader % 3 + 1)) third=$(((leader + 1) % 3 + 1))
cl_kill9_metas "$second"
eventually_equal "states by one replica" "${ALL_UP/n3 up/n3 down}" states --cluster "$FILE"
eventually_equal "state" down cluster_status .state
cl_kill9_metas "$third"
for command in nodes status; do
    refute vs "$command" --cluster "$FILE" >"$CASE_DIR/listed"
    equal "$command listed" "$(cat "$CASE_DIR/listed")" ""
    tail -n 1 "$CASE_DIR/vstackfs.err" | finds 'no metadata replica of .* responds; start them' ||
        fail "$command said $(tail -n 1 "$CASE_DIR/vstackfs.err")"
done

cl_signal_metas CONT "$leader"
export VSTACK_MIN_TIMEOUT=$PATIENCE_S
cl_up
cl_remount
await "$PATIENCE_S" states_are "$ALL_UP"

# The package asks systemd to restart them one after the other: SIGTERM, and a start. Here the processes of the
# cluster are its units: the leader and two nodes. While each is down, films open and play.
leader=$(cl_leader)
units=("vstack-meta@$leader" vstack-node@n1 vstack-node@n2)
make_bytes "$WORK/film" $((2 * CHUNK + 4321))
for unit in open "${units[@]}"; do cp "$WORK/film" "$MNT/$unit"; done
cl_remount
exec {film}<"$MNT/open"
head -c $((2 * CHUNK)) <&"$film" >"$CASE_DIR/read"
unit_pid() { case $1 in *meta@*) meta_pid "${1#*@}" ;; *) node_pid "${1#*@}" ;; esac; }
systemctl() {
    local pid
    case $1 in
    list-units) printf '%s loaded active running V-Stack\n' "${units[@]}" ;;
    -q) return 1 ;; # the mount is no unit
    show) unit_pid "$4" ;;
    restart)
        pid=$(unit_pid "$2")
        kill -TERM "$pid"
        await "$PATIENCE_S" process_gone "$pid"
        same "$WORK/film" "$MNT/$2"
        cl_daemons
        echo "$2" >>"$WORK/restarted"
        ;;
    esac
}
systemd-sysusers() { :; }
findmnt() { :; } # postinst would restart every mount of this machine with the installed program
sed "s|/run/systemd/system|/|; s|format_of /usr/bin/vstackfs|format_of $VSTACKFS|" "$ROOT/packaging/postinst" >"$WORK/postinst"
# shellcheck source=packaging/postinst
(. "$WORK/postinst" configure 0.1) >"$WORK/said"
equal "restarted units" "$(tr '\n' ' ' <"$WORK/restarted")" "${units[*]} "
unset -f findmnt
cl_reads_on "$film" "$WORK/film"
exec {film}<&-
cl_down
