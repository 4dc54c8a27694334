#!/usr/bin/env bash
# The directory of a cluster: a folder of somebody else stays as it is, a first `up` that was killed is
# taken up again or ended, and a mistake in cluster.json is told by line and cause.
. "$(dirname "$0")/../cluster_lib.sh"

# Nothing is left in a folder that is not ours, and it is said what was found there.
theirs=$CASE_DIR/theirs
mkdir -p "$theirs/Films"
echo "my letter" >"$theirs/letter.txt"
before=$(find "$theirs" | sort)
vs_refused "$theirs holds other files .* choose a new or an empty directory" up --dir "$theirs" "$MNT"
vs_refused 'no cluster was started in this --dir' down --dir "$theirs"
for refused in "$VSTACK_NODE --trust-local-users --id n1" "$VSTACK_META --trust-local-users --id 1"; do
    # shellcheck disable=SC2086 # a command and its arguments
    ! timeout "$PATIENCE_S" $refused --listen 127.0.0.1:0 --data "$theirs" 2>"$WORK/said" || fail "$refused took it"
    grep -q 'is not empty.*give an empty directory' "$WORK/said" || fail "$refused: $(cat "$WORK/said")"
done
echo '{"name": "web shop"}' >"$theirs/cluster.json"
vs_refused "$theirs/cluster.json: version is missing" up --dir "$theirs"
vs_refused "$theirs/cluster.json: version is missing" down --dir "$theirs"
rm "$theirs/cluster.json"
equal "their folder" "$(find "$theirs" | sort)" "$before"

# Killed while it starts its processes: the next one finds them, and so does down.
has_reached() { # PID FILE: an up that has finished has removed metas/setup again
    [ -e "$2" ] || process_gone "$1"
}
killed_up() { # WHEN_THIS_IS_THERE
    "$VSTACKFS" up --dir "$DATA" >/dev/null 2>&1 &
    local up=$!
    await "$PATIENCE_S" has_reached "$up" "$DATA/$1"
    kill -KILL "$up" 2>>"$CASE_DIR/said" || process_gone "$up"
    local rc=0
    wait "$up" || rc=$?
    [ "$rc" -eq 0 ] || equal "exit code of the killed up" "$rc" 137
    timely equal "exit code of an up that was killed before it finished" "$rc" 137
}
for there in metas/setup log/meta-2.log log/n3.log; do
    killed_up "$there"
    cl_daemons
    equal "processes" "$(our_node_pids | wc -l)" 8
    cl_down
    rm -r "$DATA"
done
killed_up log/n3.log
cl_down

# Edited by hand.
cl_daemons
cl_down
cp "$DATA/cluster.json" "$WORK/good.json"
sed -i '0,/,$/s/,$//' "$DATA/cluster.json"
for command in "up --dir $DATA" "down --dir $DATA" "nodes --cluster $DATA/cluster.json" "--cluster $DATA/cluster.json $MNT"; do
    # shellcheck disable=SC2086 # a command and its arguments
    vs_refused "$DATA/cluster.json: line 3: a comma or } is missing before this" $command
done
sed '2i "mounts": [],' "$WORK/good.json" >"$DATA/cluster.json"
vs_refused "$DATA/cluster.json: line [0-9]+: \"mounts\" is given a second time" up --dir "$DATA"
jq -c . "$WORK/good.json" >"$DATA/cluster.json" # the same in other words
cl_up
cl_down
