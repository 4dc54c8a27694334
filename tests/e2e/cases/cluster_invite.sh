#!/usr/bin/env bash
# Members come and go while a film is stored and played: a new node joins by an invitation, which is good for one use; two
# who use one at the same time get one certificate; a certificate renews itself; a revoked one is refused, also after a
# restart of the replicas, and so are an ended one and an ended invitation, each with a sentence in the log.
. "$(dirname "$0")/../cluster_lib.sh"

cluster() {
    timeout "$PATIENCE_S" "$VSTACKFS" cluster "$@"
}
is_logged() { # TEXT: by a process of the cluster
    cat "$DATA"/log/*.log | finds -F "$1"
}
ask() { # FOLDER MEMBER PATH: as the member whose certificates are in that folder
    local url
    url=$(jq -r --arg id "${2#*/}" '(.metas + .nodes)[] | select(.id == $id) | .url' "$DATA/cluster.json")
    curl -sS --max-time "$PATIENCE_S" --cacert "$DATA/tls/ca.crt" --cert "$1/own.crt" --key "$1/own.key" \
        --connect-to "::${url#https://}" "https://${2#*/}.${2%/*}.vstack$3"
}
says() { # TEXT FOLDER MEMBER: what that member answers
    ask "$2" "$3" /health | finds -F "$1"
}
node() { # ID FOLDER
    "$VSTACK_NODE" --id "$1" --listen 127.0.0.1:0 --data "$WORK/$1.data" --tls "$2" --cluster "$(jq -r .cluster "$DATA/cluster.json")" \
        --metas "$(jq -r '[.metas[].url] | join(",")' "$DATA/cluster.json")" >>"$WORK/said" 2>>"$DATA/log/$1.log" 5<&- &
}

film=$(make_video mkv)
cl_up --tls --metas 1 --nodes 3
cp "$film" "$MNT/inbox/film.mkv"
published "$MNT/film.mkv"
exec 5<"$MNT/film.mkv"
cmp <(head -c $((2 * CHUNK)) "$film") <(head -c $((2 * CHUNK)) <&5)
cd "$WORK" || exit

# ---- joining ----
cluster invite client/late --valid 1s --cluster "$DATA/cluster.json" >said
late=$((SECONDS + 2))
cluster invite node/n6 --cluster "$DATA/cluster.json" | finds 'vstackfs cluster join node-n6.invitation'
equal "mode of the invitation" "$(stat -c %a node-n6.invitation)" 600
cluster join node-n6.invitation one >one.said 2>&1 &
cluster join node-n6.invitation two >two.said 2>&1 && joined=two refused=one || joined=one refused=two
wait $! || [ "$joined" = two ] || fail "nobody could join: $(cat one.said two.said)"
finds 'vstack-node --id n6' <"$joined.said"
finds 'This invitation was used before' <"$refused.said"
await "$PATIENCE_S" is_logged 'invited/node/n6: its invitation was used before -> refused'
node n6 "$joined"

# ---- renewal ----
cluster member "$DATA/tls" node/n7 --valid 5d >said
node n7 "$DATA/tls/node-n7"
is_ending() {
    [ "$(vs_status '.certificates[0].member')" = node/n7 ]
}
await "$PATIENCE_S" is_ending
eventually_equal state degraded vs_status .state
status_says() {
    { vs status --cluster "$DATA/cluster.json" || :; } | finds "$1"
}
await "$PATIENCE_S" status_says 'The certificate of node/n7 expires in 4 days'
renew_as_advised() {
    paste_remedy certificate invite | finds 'vstackfs cluster join node-n7.invitation'
    cluster join node-n7.invitation renewed >said
    cp renewed/own.* "$DATA/tls/node-n7"
}
cured_by certificate renew_as_advised
mv "$DATA/tls/node-n7" old
cluster member "$DATA/tls" node/n7 --valid 10m >said # so short that it is renewed at once
is_well() {
    [ "$(vs_status .certificates)" = null ]
}
await "$PATIENCE_S" is_logged 'signed one for node/n7'
await "$PATIENCE_S" is_well
cluster member "$DATA/tls" client/short --valid 10m >said # a command renews its own
cp "$DATA/tls/client-short/own.crt" short.crt
jq --arg tls "$DATA/tls/client-short" '.tls = $tls' "$DATA/cluster.json" >short.json
command_renews() {
    vs status --cluster short.json
    ! cmp -s short.crt "$DATA/tls/client-short/own.crt"
}
await "$PATIENCE_S" command_renews

# ---- revocation ----
cluster invite client/anna --cluster "$DATA/cluster.json" >said
cluster join client-anna.invitation >said
says '"state"' client-anna meta/1
says '"state"' client-anna node/n1
await "$PATIENCE_S" node_is n6 up
cluster revoke client/anna --cluster "$DATA/cluster.json" >said
cluster revoke node/n6 --cluster "$DATA/cluster.json" >said
for member in meta/1 node/n1 node/n2; do
    await "$PATIENCE_S" says 'the certificate of client/anna was revoked' client-anna $member
done
await "$PATIENCE_S" is_logged 'the certificate of client/anna was revoked'
await "$PATIENCE_S" node_is n6 down
await "$PATIENCE_S" is_logged 'the certificate of node/n6 was revoked -> not trusted'


# ---- what ended ----
until [ $SECONDS -ge $late ]; do moment; done
refute cluster join client-late.invitation
await "$PATIENCE_S" is_logged 'its certificate has expired'

# ---- a restart forgets nothing ----
cl_kill9_metas 1
cl_up
says 'the certificate of client/anna was revoked' client-anna meta/1
refute cluster join node-n6.invitation three
finds 'certificate of invited/node/n6 was revoked' <"$CASE_DIR/said"
cluster invite client/anna anew --cluster "$DATA/cluster.json" >said
cluster join anew anna >said
says '"state"' anna meta/1
cl_reads_on 5 "$film"
exec 5<&-
mapfile -t nodes < <(jobs -p)
kill "${nodes[@]}"
wait
cl_down
