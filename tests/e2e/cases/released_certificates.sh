#!/usr/bin/env bash
# New certificates pass strict verification. Those without key identifiers keep working: an old CA issues new ones, old and
# new members form one cluster, and the command in docs/operations/SECURITY.md makes the old CA acceptable to strict clients.
#
# tests/released/2f141ed/certificates.tar.xz has a CA, meta/1, node/n1, node/n2 and client/local. They were made by
# x509_certify() of that commit, with a validity from 2020 to 2120.
. "$(dirname "$0")/../cluster_lib.sh"

verify_strictly() { # CA_FILE CERTIFICATE...
    openssl verify -x509_strict -CAfile "$@"
}
member_url() { # ROLE/ID
    jq -r --arg id "${1#*/}" '(.metas + .nodes)[] | select(.id == $id) | .url' "$DATA/cluster.json"
}
# handshake CA_FILE HOST SERVER_CERTIFICATE SERVER_KEY: with the verification flags of Python 3.13's default context.
handshake() {
    python3 - "$@" <<'PY'
import ssl, sys
ca, host, cert, key = sys.argv[1:]
client = ssl.create_default_context(cafile=ca)
client.verify_flags |= ssl.VERIFY_X509_STRICT | ssl.VERIFY_X509_PARTIAL_CHAIN
server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
server.load_cert_chain(cert, key)
up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
client, server = client.wrap_bio(down, up, server_hostname=host), server.wrap_bio(up, down, server_side=True)
for side in client, server:
    try:
        side.do_handshake()
    except ssl.SSLWantReadError:
        pass
client.do_handshake()
PY
}
cd "$WORK" || exit

# ---- a new CA, each kind of member, and the web page ----
vs cluster init new >said
for member in meta/1 node/n1 client/anna viewer/tv; do vs cluster member new $member >said; done
verify_strictly new/ca.crt new/ca.crt new/{meta-1,node-n1,client-anna,viewer-tv}/own.crt
handshake new/ca.crt n1.node.vstack new/node-n1/own.{crt,key}
vs web-cert page nas >said
verify_strictly page/fullchain.pem page/fullchain.pem
handshake page/fullchain.pem nas page/{fullchain,privkey}.pem
openssl x509 -in page/fullchain.pem -noout -text | finds 'Subject Key Identifier'

# ---- the old CA with old and new members ----
mkdir "$DATA"
python3 -c 'import sys, tarfile; tarfile.open(sys.argv[1]).extractall(sys.argv[2])' \
    "$ROOT/tests/released/2f141ed/certificates.tar.xz" "$DATA"
tls=$DATA/tls
cp -r "$tls" old
make_bytes video $((2 * CHUNK))
cl_up --tls
cp video "$MNT/video"
cl_remount
same video "$MNT/video"
for file in ca.crt {meta-1,node-n1,node-n2,client-local}/own.crt; do same "old/$file" "$tls/$file"; done

vs cluster invite client/new --cluster "$DATA/cluster.json" >said
vs cluster join client-new.invitation joined >said
for client in "$tls/client-local" joined; do
    for member in meta/1 meta/2 node/n1 node/n3; do
        url=$(member_url $member)
        path=/list
        [[ $member == node/* ]] || path=/ping
        curl -fsS --max-time "$PATIENCE_S" --cacert old/ca.crt --cert "$client/own.crt" --key "$client/own.key" \
            --connect-to "::${url#https://}" "https://${member#*/}.${member%/*}.vstack$path" >said ||
            fail "$client cannot use $member"
    done
done

# ---- the documented repair of the old CA ----
refute handshake old/ca.crt n3.node.vstack "$tls"/node-n3/own.{crt,key}
finds 'Missing Subject Key Identifier' <"$CASE_DIR/said"
(cd old && bash -ec "$(grep ' -out ca-strict.crt$' "$ROOT/docs/operations/SECURITY.md")")
verify_strictly old/ca-strict.crt "$tls"/{meta-2,node-n3}/own.crt joined/own.crt
handshake old/ca-strict.crt n3.node.vstack "$tls"/node-n3/own.{crt,key}
refute verify_strictly old/ca-strict.crt old/node-n1/own.crt
mv old/node-n1 former
vs cluster member old node/n1 >said
verify_strictly old/ca-strict.crt old/node-n1/own.crt
cl_down
