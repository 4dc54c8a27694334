#!/usr/bin/env bash
# Three replicas, five nodes and a mount, each on a machine of its own (a network namespace), with certificates. A film is stored,
# and plays while a node is lost and a new one takes its place. Another machine asks a replica and a node meanwhile, and is refused, with a sentence in
# their logs, for each thing that is wrong with it. When the links of two nodes are cut, no read takes longer than a hedge.
# The case has its own list of mounts and its own network, so all machines are gone with its last process, however it ends.
[ -n "${MACHINES:-}" ] || [ "$(id -u)" -ne 0 ] || MACHINES=1 exec unshare --mount --net "$BASH" "$0"
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it makes network namespaces"

LAN=10.77.0 META_PORT=7100 NODE_PORT=7000
CA=$CASE_DIR/ca LOG=$CASE_DIR/log

# machine NAME NUMBER: a network with one link to the switch, whose end there has that name.
machine() {
    ip netns add "$1"
    ip -n lan link add "$1" type veth peer name eth0 netns "$1"
    ip -n lan link set "$1" master switch up
    ip -n "$1" address add "$LAN.$2/24" dev eth0
    ip -n "$1" link set lo up
    ip -n "$1" link set eth0 up
}
# on MACHINE COMMAND...: unlike `ip netns exec` it keeps the list of mounts.
on() {
    exec nsenter --net="/run/netns/$1" -- "${@:2}"
}
# daemon KIND ID NUMBER FLAG...: on a new machine.
daemon() {
    local name=$1-$2
    machine "$name" "$3"
    mkdir "$CASE_DIR/$name"
    vs cluster member "$CA" "$1/$2" >>"$WORK/said"
    on "$name" "$BUILD/vstack-$1" --id "$2" --data "$CASE_DIR/$name" --tls "$CA/$name" --cluster "$CLUSTER" \
        "${@:4}" >"$LOG/$name.ready" 2>>"$LOG/$name.log" </dev/null &
}
node() { # NUMBER
    daemon node "n$1" "$((10 + $1))" --listen "$LAN.$((10 + $1)):$NODE_PORT" --metas "$(jq -r '[.metas[].url] | join(",")' "$DATA/cluster.json")"
}
is_ready() {
    [ -s "$LOG/$1.ready" ]
}

# ---- the machines ----
mkdir -p /run/netns "$DATA" "$LOG"
mount -t tmpfs machines /run/netns
ip netns add lan
ip -n lan link add switch type bridge
ip -n lan link set switch up
ip -n lan link add home type veth peer name eth0 netns $$
ip -n lan link set home master switch up
ip address add "$LAN.100/24" dev eth0
ip link set lo up
ip link set eth0 up
machine stranger 66

read -r CLUSTER </proc/sys/kernel/random/uuid
CLUSTER=${CLUSTER//-/}
vs cluster init "$CA" >>"$WORK/said"
jq -n --arg cluster "$CLUSTER" --arg tls "$CA/client-home" --arg lan "https://$LAN" --arg meta $META_PORT --arg node $NODE_PORT '{
    version: 1, $cluster, $tls, mounts: [],
    metas: [range(1; 4) | {id: "\(.)", url: "\($lan).\(.):\($meta)"}],
    nodes: [range(1; 6) | {id: "n\(.)", url: "\($lan).\(. + 10):\($node)", domain: "n\(.)"}]}' >"$DATA/cluster.json"
for i in 1 2 3; do
    daemon meta $i $i --listen "$LAN.$i:$META_PORT" --new --repair-after 2 --peers "$(jq -r '[.metas[] | "\(.id)=\(.url)"] | join(",")' "$DATA/cluster.json")"
done
for i in 1 2 3 4 5; do node $i; done
for name in meta-{1,2,3} node-n{1,2,3,4,5}; do await "$PATIENCE_S" is_ready "$name"; done
vs cluster member "$CA" client/home >>"$WORK/said"
timeout $((2 * PATIENCE_S)) "$VSTACKFS" --cluster "$DATA/cluster.json" "$MNT" >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err"

# ---- a film is stored, and plays ----
SECONDS_EACH=3
[ -z "${VS_TIMING:-}" ] || SECONDS_EACH=9 # the longest read needs a longer sample
make_bytes "$WORK/film.mkv" $((SECONDS_EACH * 6 * MIB))
cp "$WORK/film.mkv" "$MNT/film.mkv"
cl_stored_as "$MNT/film.mkv" rs:3+2
cl_remount
python3 "$ROOT/tests/e2e/play.py" "$MNT/film.mkv" "$WORK/film.mkv" 0.5 "$((4 * PATIENCE_S))" >"$WORK/played" &
player=$!

# ---- who is refused meanwhile ----
# ask FOLDER MEMBER PATH [OPTION...]: from another machine, with the certificates in that folder.
ask() {
    local number=${2#*/}
    [ "${2%/*}" = meta ] && number=$number:$META_PORT || number=$((10 + ${number#n})):$NODE_PORT
    (on stranger curl -sS --max-time "$PATIENCE_S" --cacert "$CA/ca.crt" --cert "$1/own.crt" --key "$1/own.key" \
        --connect-to "::$LAN.$number" "https://${2#*/}.${2%/*}.vstack$3" "${@:4}")
}
is_logged() { # MEMBER TEXT: beside the address of who asked
    grep -F "$2" "$LOG/${1/\//-}.log" | finds -F "$LAN.66: "
}
says() { # SENTENCE FOLDER MEMBER PATH
    ask "${@:2}" | finds -F "$1"
}
# refused FOLDER SENTENCE: by a replica and by a node.
refused() {
    local server
    for server in "meta/1 /stats" "node/n1 /chunk/x"; do
        # shellcheck disable=SC2086  # two words
        await "$PATIENCE_S" says "$2" "$1" $server
        await "$PATIENCE_S" is_logged "${server% *}" "$2"
    done
}
{
    vs cluster member "$CA" client/late --valid 1s
    vs cluster member "$CA" client/guest
    vs cluster init "$WORK/other"
    vs cluster member "$WORK/other" client/guest
    vs cluster member "$WORK/other" meta/1
} >>"$WORK/said"

refused "$WORK/other/client-guest" 'its certificate is from another cluster'
refused "$CA/node-n2" 'node/n2 may not access /'
for server in meta-1:1:$META_PORT node-n1:11:$NODE_PORT; do
    IFS=: read -r name number port <<<"$server"
    (on stranger curl -sS --max-time "$PATIENCE_S" "http://$LAN.$number:$port/health") | finds 'accepts only HTTPS'
    await "$PATIENCE_S" is_logged "$name" 'it uses plain HTTP'
done
refused "$CA/client-late" 'its certificate has expired'

# A ticket allows one thing, whoever shows it: what it says, if a replica of this cluster has signed it.
sign() { # TICKET FOLDER: the same ticket, signed with that key
    local statement=${1%%.*}
    {
        echo 'V-Stack signed statement'
        base64 -d <<<"$statement"
    } | openssl dgst -sha256 -sign "$2/own.key" -out "$WORK/signature"
    echo "$statement.$(openssl x509 -in "$2/own.crt" -outform der | base64 -w 0).$(base64 -w 0 "$WORK/signature")"
}
ticket_is_refused() { # TICKET FRAGMENT SENTENCE
    ask "$CA/client-guest" node/n1 "/chunk/$2" -X DELETE -H "X-Vstack-Ticket: $1" | finds -F "$3"
    await "$PATIENCE_S" grep -F "client/guest may not delete fragment $2: its ticket $3" "$LOG/node-n1.log"
}
id=$(ask "$CA/client-guest" meta/1 /videos | jq '.videos[] | select(.path == "film.mkv") | .id')
ask "$CA/client-guest" meta/1 "/manifest/$id" | jq -r '.chunks[].id' >"$WORK/chunks"
ask "$CA/client-guest" node/n1 /list | grep -F -f "$WORK/chunks" >"$WORK/fragments"
fragment=$(head -n 1 "$WORK/fragments")
other=$(tail -n 1 "$WORK/fragments")
ticket=$(on stranger python3 "$ROOT/tests/e2e/ticket.py" "$CA/client-guest" $LAN.1 $META_PORT 1 "${fragment%%.*}")
ticket_is_refused "$ticket" "$other" 'is for another chunk'
ticket_is_refused "$ticket" "$fragment" 'requires this node to keep the fragment'
ticket_is_refused "$(sign "$ticket" "$CA/meta-1")" "$fragment" 'requires this node to keep the fragment'
ticket_is_refused "$(sign "$ticket" "$WORK/other/meta-1")" "$fragment" 'was not signed by the metadata of this cluster'

vs cluster revoke client/guest --cluster "$DATA/cluster.json" >>"$WORK/said"
refused "$CA/client-guest" 'the certificate of client/guest was revoked'

# ---- a node is lost, and a new one takes its place ----
kill -KILL "$(ip netns pids node-n5)"
await "$PATIENCE_S" node_is n5 down
node 6
await 90 status_is '"\(.chunks_degraded) \(.chunks_lost)"' "0 0"
kill "$player"
wait "$player" || fail "the film did not play on: exit code $?"
chunks_on_new_node() {
    ask "$CA/client-home" node/n6 /list | grep -cF -f "$WORK/chunks"
}
eventually_equal "chunks of the video on the new node" "$(wc -l <"$WORK/chunks")" chunks_on_new_node

# ---- two links are cut ----
printf 'link set node-%s down\n' n1 n3 >"$WORK/cut"
default_timeouts cl_remount
python3 "$ROOT/tests/e2e/play.py" "$MNT/film.mkv" "$WORK/film.mkv" 4 $SECONDS_EACH ip -n lan -batch "$WORK/cut" >"$WORK/longest" ||
    fail "the film did not play with two links cut"
read -r before after <"$WORK/longest"
echo "two links cut: longest read $after ms, $before ms before"
timely at_most "ms of the longest read with two links cut" "$after" $((before + 250 * ${LIMIT_FACTOR:-1}))
avoided() { # silent, or down by their health
    [ "$(vs nodes --json --mount "$MNT" | jq -r '[.nodes[] | select(.breaker != "closed" or .state == "down") | .id] | sort | join(" ")')" = "$1" ]
}
await "$PATIENCE_S" avoided "n1 n3 n5"
ip -n lan link set node-n1 up
ip -n lan link set node-n3 up
await "$PATIENCE_S" node_is n1 up
await "$PATIENCE_S" node_is n3 up
same "$WORK/film.mkv" "$MNT/film.mkv"
