#!/usr/bin/env bash
# A cluster with certificates: a film is stored, and read while a node dies; the log says in a sentence why a caller was
# refused: plain HTTP, no certificate, one of another cluster, one with another role, no ticket of the metadata. A node with certificates may
# listen beyond loopback, and not with those of another node, or a key that others can read.
. "$(dirname "$0")/../cluster_lib.sh"
no_trash "a deletion must reach the nodes"

# ask FOLDER MEMBER PATH [OPTION...]: as the member whose certificates are in that folder
ask() {
    local url
    url=$(jq -r --arg id "${2#*/}" '(.metas + .nodes)[] | select(.id == $id) | .url' "$DATA/cluster.json")
    curl -sS --max-time "$PATIENCE_S" --cacert "$DATA/tls/ca.crt" --cert "$1/own.crt" --key "$1/own.key" \
        --connect-to "::${url#https://}" "https://${2#*/}.${2%/*}.vstack$3" "${@:4}"
}
counter() { # NAME: a number of replica 1
    ask "$client" meta/1 /metrics | awk -v name="$1" '$1 == name { print $2 }'
}
is_logged() { # PROCESS TEXT
    grep -qF "$2 -> refused" "$DATA/log/$1.log"
}
handshakes_are_reused() {
    [ "$(counter vstack_http_requests_total)" -gt $((5 * $(counter vstack_http_tls_handshakes_total))) ]
}

film=$(make_video mkv)
cl_up --tls --repair-after 3600
client=$(jq -r .tls "$DATA/cluster.json")
equal "plain addresses" "$(jq -r '(.metas + .nodes)[].url | select(startswith("https://127.0.0.1:") | not)' "$DATA/cluster.json")" ""
# ---- a hundred readers share a few connections, which are kept although late reads are cancelled ----
CONNECTIONS=18 # 16 for fragments, and two for its health
handshakes() {
    for id in n1 n2 n3 n4 n5; do
        ask "$client" "node/$id" /metrics | awk '$1 == "vstack_http_tls_handshakes_total" { print $2 }'
    done
}
make_bytes "$WORK/long" $((100 * MIB))
cp "$WORK/long" "$MNT/long"
cl_stored_as "$MNT/long" rs:3+2
cl_remount
handshakes >"$WORK/before"
readers=()
for ((i = 0; i < 100; i++)); do
    cmp -i $((i * MIB)) -n "$MIB" "$WORK/long" "$MNT/long" &
    readers+=($!)
done
for pid in "${readers[@]}"; do wait "$pid"; done
for url in $(jq -r '.nodes[].url' "$DATA/cluster.json"); do
    at_most "connections of the mount to a node" "$(ss -Htnp state established dst "${url#https://}" | grep -c "pid=$(vs_worker_pid),")" $CONNECTIONS
done
# A node also counts the handshakes of a new leader of the replicas, and those that follow 2 s of its own silence.
while read -r before after; do
    timely at_most "handshakes of a node for a hundred readers" $((after - before)) $((2 * CONNECTIONS))
done < <(paste -d ' ' "$WORK/before" <(handshakes))

# ---- a node dies while a film is read ----
cp "$film" "$MNT/inbox/film.mkv"
published "$MNT/film.mkv"
exec 5<"$MNT/film.mkv"
cmp -n 100000 "$film" <(head -c 100000 <&5)
cl_kill9 n2
same "$film" "$MNT/film.mkv"
exec 5<&-
await "$PATIENCE_S" handshakes_are_reused

# ---- fragments belong to the metadata: a client has a ticket for what it stores or deletes ----
chunks() { # PATH: the ids of a film's chunks
    local id
    id=$(ask "$client" meta/1 /videos | jq --arg path "$1" '.videos[] | select(.path == $path) | .id')
    ask "$client" meta/1 "/manifest/$id" | jq -r '.chunks[].id'
}
has_lost_them() { # NODE: it has no fragment of the chunks in $WORK/chunks
    ask "$client" "node/$1" /list >"$WORK/listed" && ! grep -F -f "$WORK/chunks" "$WORK/listed" >"$WORK/said"
}
cp "$film" "$MNT/inbox/other.mkv"
published "$MNT/other.mkv"
same "$film" "$MNT/other.mkv"
chunks other.mkv >"$WORK/chunks"
! has_lost_them n3 || fail "n3 has got nothing of the second film"
chunk=$(head -n 1 "$WORK/chunks")
read -r name sha < <(ask "$client" meta/1 "/chunk/$chunk/fragments" |
    jq -r '.fragments[] | select(.name == "n3") | "\(.fragment).\(.generation) \(.sha256)"')
equal "SHA-256 that a replica gets from a node" "$sha" "$(ask "$client" node/n3 "/chunk/$chunk.$name" | sha256sum | cut -c1-64)"
fragment=$(ask "$client" node/n3 /list | sed -n 1p)
ask "$client" node/n3 "/chunk/$fragment" -X DELETE | finds "client/local may not delete fragment $fragment: its ticket is missing"
ask "$client" node/n3 "/chunk/$fragment" -X DELETE -H "X-Vstack-Ticket: e30=.e30=.e30=" | finds 'was not signed by the metadata'
head -c 9 "$film" >"$WORK/junk"
ask "$client" node/n3 "/chunk/${fragment%.*}.99" -T "$WORK/junk" -H "X-Vstack-SHA256: $(sha256sum <"$WORK/junk" | cut -c1-64)" |
    finds "may not store fragment ${fragment%.*}.99: its ticket is missing"
await "$PATIENCE_S" is_logged n3 "client/local may not delete fragment $fragment: its ticket is missing"
rm "$MNT/other.mkv"
await "$PATIENCE_S" has_lost_them n3
equal "requests that n3 refused" "$(ask "$client" node/n3 /metrics | awk '$1 == "vstack_node_tickets_refused_total" { print $2 }')" 3
same "$film" "$MNT/film.mkv"

# ---- no end of an answer is held back: one without a body, and answers for which the socket has no room ----
fragment=$(ask "$client" node/n3 /list | grep -F "$(chunks long | sed -n 1p)")
equal "a fragment that the caller has" "$(ask "$client" node/n3 "/chunk/$fragment" -H 'If-None-Match: *' -w '%{http_code}')" 304
ask "$client" node/n3 "/chunk/$fragment" >"$WORK/fragment"
python3 - "$client" "$(jq -r '.nodes[] | select(.id == "n3") | .url' "$DATA/cluster.json")" "$fragment" "$WORK/fragment" "$PATIENCE_S" <<'PY'
import socket, ssl, sys
folder, url, name, expected = *sys.argv[1:4], open(sys.argv[4], "rb").read()
tls = ssl.create_default_context(cafile=folder + "/ca.crt")
tls.load_cert_chain(folder + "/own.crt", folder + "/own.key")
s = tls.wrap_socket(socket.socket(), server_hostname="n3.node.vstack")
s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
s.settimeout(int(sys.argv[5]))
s.connect(("127.0.0.1", int(url.rsplit(":", 1)[1])))
s.sendall(f"GET /chunk/{name} HTTP/1.1\r\nHost: n3\r\n\r\n".encode() * 8)
answers = s.makefile("rb")
for _ in range(8):
    while answers.readline().strip():
        pass
    assert answers.read(len(expected)) == expected
PY

# ---- who is refused ----
meta=$(jq -r '.metas[0].url' "$DATA/cluster.json")
curl -sS "http://${meta#https://}/health" | finds 'accepts only HTTPS'
await "$PATIENCE_S" is_logged meta-1 'it uses plain HTTP, but this port accepts only HTTPS'
curl -sS --cacert "$DATA/tls/ca.crt" --connect-to "::${meta#https://}" https://meta.vstack/health | finds '"code":"stranger"'
await "$PATIENCE_S" is_logged meta-1 'it presents no certificate; give it one from this cluster'
vs cluster init "$WORK/other" >"$WORK/said"
vs cluster member "$WORK/other" client/eve >"$WORK/said"
ask "$WORK/other/client-eve" node/n1 /list | finds 'from another cluster'
await "$PATIENCE_S" is_logged n1 'its certificate is from another cluster; give it one from this cluster'
ask "$client" meta/1 /px -d x | finds 'client/local may not access /px'
ask "$client" node/n3 /metas -X PUT -d '{}' | finds 'client/local may not access /metas'
ask "$DATA/tls/node-n1" node/n3 /chunk/x | finds 'node/n1 may not access /chunk/'
await "$PATIENCE_S" is_logged n3 'node/n1 may not access /chunk/; its role does not permit it'

# ---- private keys, which also sign the tickets, are in their files and nowhere else ----
sed -s -n 2p "$DATA"/tls/*.key "$DATA"/tls/*/*.key | sort -u >"$WORK/secrets"
equal "private keys: the CA, 8 members, a client" "$(wc -l <"$WORK/secrets")" 10
! grep -rlF -f "$WORK/secrets" --exclude='*.key' "$DATA" "$CASE_DIR"/vstackfs.* || fail "these files have a private key"
for pid in $(our_node_pids; our_pids); do
    ! grep -qF -f "$WORK/secrets" "/proc/$pid/cmdline" "/proc/$pid/environ" || fail "process $pid shows a private key"
done

# ---- new certificates for a node that runs ----
cp -r "$DATA/tls" "$WORK/ca"
rm -r "$WORK/ca/node-n1"
vs cluster member "$WORK/ca" node/n1 >"$WORK/said"
for file in own.key own.crt; do
    cp "$WORK/ca/node-n1/$file" "$DATA/tls/node-n1/$file.new"
    mv "$DATA/tls/node-n1/$file.new" "$DATA/tls/node-n1/$file"
done
shows_new_certificate() {
    ask "$client" node/n1 /ping -w '%{certs}' | finds -F "$(tail -n 2 "$WORK/ca/node-n1/own.crt" | head -n 1)"
}
await "$PATIENCE_S" shows_new_certificate
cp "$film" "$MNT/inbox/second.mkv"
published "$MNT/second.mkv"
same "$film" "$MNT/second.mkv"

# ---- a node elsewhere ----
node() { # ID FOLDER
    timeout "$PATIENCE_S" "$VSTACK_NODE" --id "$1" --listen 0.0.0.0:0 --data "$CASE_DIR/n9" --tls "$2" 2>&1
}
vs cluster member "$DATA/tls" node/n9 | finds 'node-n9 has the certificates of node/n9'
(node n8 "$DATA/tls/node-n9" || :) | finds 'belongs to node/n9, but this process is node/n8'
chmod 644 "$DATA/tls/node-n9/own.key"
(node n9 "$DATA/tls/node-n9" || :) | finds 'run chmod 600'
chmod 600 "$DATA/tls/node-n9/own.key"
"$VSTACK_NODE" --id n9 --listen 0.0.0.0:0 --data "$CASE_DIR/n9" --tls "$DATA/tls/node-n9" >"$WORK/ready" 2>"$WORK/said" &
await "$PATIENCE_S" grep -q 'vstack-node n9 ready on 0.0.0.0' "$WORK/ready"
kill $!
wait $!
cl_down
