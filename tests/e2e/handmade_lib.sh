# shellcheck shell=bash disable=SC2034
# A cluster whose daemons are started by hand, on loopback addresses.
#
#   hm_url NAME [HOST]           chooses the address of meta-N or of a node: ${URL[NAME]}
#   hm_meta N FLAG...            starts replica N at its address, in the background
#   hm_node NAME [FLAG...]       the same for a node, which is given the replicas in $METAS
#   hm_ready NAME...             waits for their ready lines
#   hm_stop NAME...  hm_kill9 NAME...
#   hm_peers N...  hm_metas N... print the values of --peers and --metas
#   hm_write_file "N..." "NAME..."   writes $FILE, the cluster.json
#   hm_cluster                   three replicas, nodes n1 to n5, and a mount
#
# If $CA is set, the members get certificates from it.
. "$(dirname "${BASH_SOURCE[0]}")/cluster_lib.sh"

declare -A URL=() PID=()
FILE=$DATA/cluster.json LOG=$CASE_DIR/log CA='' METAS=''
META_FLAGS=()
read -r CLUSTER </proc/sys/kernel/random/uuid
CLUSTER=${CLUSTER//-/}
NEXT_PORT=$((10000 + RANDOM % 10000)) # below the ports of `up`, and the ephemeral ones
mkdir -p "$DATA" "$LOG"

hm_url() {
    NEXT_PORT=$((NEXT_PORT + 1))
    while [ -n "$(ss -Htan "sport = $NEXT_PORT")" ]; do NEXT_PORT=$((NEXT_PORT + 1)); done
    URL[$1]=http${CA:+s}://${2:-127.0.0.1}:$NEXT_PORT
}

hm_start() { # NAME KIND ID FLAG...
    local tls=(--trust-local-users)
    if [ -n "$CA" ]; then
        [ -d "$CA/$2-$3" ] || vs cluster member "$CA" "$2/$3" >>"$LOG/certificates"
        tls=(--tls "$CA/$2-$3")
    fi
    mkdir -p "$CASE_DIR/$1"
    : >"$LOG/$1.ready"
    "$BUILD/vstack-$2" --id "$3" --listen "${LISTEN:-${URL[$1]#*//}}" --data "$CASE_DIR/$1" --cluster "$CLUSTER" \
        "${tls[@]}" "${@:4}" >"$LOG/$1.ready" 2>>"$LOG/$1.log" </dev/null &
    PID[$1]=$!
}

hm_meta() { hm_start "meta-$1" meta "$1" "${META_FLAGS[@]}" "${@:2}"; }
hm_node() { hm_start "$1" node "$1" --metas "$METAS" "${@:2}"; }

hm_has_started() {
    [ -s "$LOG/$1.ready" ] || process_gone "${PID[$1]}"
}

hm_ready() {
    local name
    for name; do
        await "$PATIENCE_S" hm_has_started "$name"
        [ -s "$LOG/$name.ready" ] || fail "$name did not start: $(tail -n 3 "$LOG/$name.log")"
    done
}

hm_end() { # SIGNAL EXIT_CODE NAME...
    local name code
    for name in "${@:3}"; do kill "-$1" "${PID[$name]}"; done
    for name in "${@:3}"; do
        code=0
        wait "${PID[$name]}" || code=$?
        unset "PID[$name]"
        equal "exit code of $name" $code "$2"
    done
}
hm_stop() { hm_end TERM 0 "$@"; }
hm_kill9() { hm_end KILL 137 "$@"; }

hm_peers() {
    local n list=''
    for n; do list+=,$n=${URL[meta-$n]}; done
    echo "${list#,}"
}

hm_metas() {
    hm_peers "$@" | sed -E 's/[0-9]+=//g'
}

hm_write_file() {
    local name metas='' nodes='' tls_member=''
    for name in $1; do metas+=",{\"id\": \"$name\", \"url\": \"${URL[meta-$name]}\"}"; done
    for name in $2; do nodes+=",{\"id\": \"$name\", \"url\": \"${URL[$name]}\"}"; done
    if [ -n "$CA" ]; then
        [ -d "$CA/client-home" ] || vs cluster member "$CA" client/home >>"$LOG/certificates"
        tls_member="\"tls\": \"$CA/client-home\","
    fi
    echo "{\"version\": 1, \"cluster\": \"$CLUSTER\", $tls_member \"metas\": [${metas#,}], \"nodes\": [${nodes#,}], \"mounts\": []}" >"$FILE"
}

hm_mount() {
    timeout $((2 * PATIENCE_S)) "$VSTACKFS" --cluster "$FILE" "$MNT" >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err"
}

hm_cluster() {
    local n
    for n in meta-{1,2,3} n{1,2,3,4,5}; do [ -n "${URL[$n]:-}" ] || hm_url "$n"; done
    METAS=$(hm_metas 1 2 3)
    for n in 1 2 3; do hm_meta $n --new --peers "$(hm_peers 1 2 3)"; done
    for n in n{1,2,3,4,5}; do hm_node "$n"; done
    hm_ready meta-{1,2,3} n{1,2,3,4,5}
    hm_write_file "1 2 3" "n1 n2 n3 n4 n5"
    hm_mount
}

# hm_replicas --mount MNT | --cluster FILE: prints "1 up 2 down ...".
hm_replicas() {
    reported vs status --json "$@" | jq -er '[.metas[] | "\(.id) \(.state)"] | join(" ")'
}
