#!/usr/bin/env bash
# TLS uses ChaCha20 if either side lacks AES instructions, and AES otherwise.
. "$(dirname "$0")/../cluster_lib.sh"

case $(uname -m) in
x86_64) NO_AES=OPENSSL_ia32cap=~0x200000200000000 ;;
aarch64) NO_AES=OPENSSL_armcap=1 ;;
*) skip "it cannot mask the instructions of this processor" ;;
esac
grep -qw aes /proc/cpuinfo || skip "this processor has no AES instructions"
AES=TLS_AES_128_GCM_SHA256 CHACHA=TLS_CHACHA20_POLY1305_SHA256

# server_chooses CIPHERS: the cipher that node n1 takes from this offer.
server_chooses() {
    local url
    url=$(jq -r '.nodes[0].url' "$DATA/cluster.json")
    { openssl s_client -connect "${url#https://}" -ciphersuites "$1" </dev/null 2>/dev/null || :; } |
        sed -n 's/^New, TLSv1.3, Cipher is //p' | head -n 1
}
# client_offers [VARIABLE=VALUE]: the TLS 1.3 ciphers in the ClientHello of a command, in their order.
client_offers() {
    "$ROOT/tests/e2e/client_hello.py" "$DATA/cluster.json" "$DATA/listener.json" \
        env "$@" "$VSTACKFS" nodes --cluster "$DATA/listener.json"
}

make_bytes "$WORK/video" "$MIB"
cl_up --tls --metas 1
cp "$WORK/video" "$MNT/video"
equal "both have AES" "$(server_chooses "$AES:$CHACHA")" $AES
equal "the client lacks it" "$(server_chooses "$CHACHA:$AES")" $CHACHA
equal "the offer with AES" "$(client_offers)" '1301 1302 1303'
equal "the offer without" "$(client_offers "$NO_AES")" '1303 1301 1302'
cl_down

export "${NO_AES?}"
cl_up
equal "the server lacks it" "$(unset "${NO_AES%%=*}" && server_chooses "$AES:$CHACHA")" $CHACHA
equal "a client without ChaCha20" "$(server_chooses "$AES:TLS_AES_256_GCM_SHA384")" $AES
same "$WORK/video" "$MNT/video"
cl_down
