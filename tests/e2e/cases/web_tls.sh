#!/usr/bin/env bash
# The web page of a mount with a certificate: browsers reach it from elsewhere by HTTPS alone, get a cookie that they never send by
# HTTP, and see a new certificate without a restart.
. "$(dirname "$0")/../lib.sh"

TLS=$WORK/tls
fingerprint() { # of what the page shows
    openssl s_client -connect "127.0.0.1:$port" </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256 | cut -d = -f 2
}
get() { # PATH [OPTION...]
    curl -sS -m "$PATIENCE_S" --cacert "$TLS/fullchain.pem" "https://localhost:$port$1" "${@:2}"
}

vs_refused 'neither a host name nor an IP address' web-cert "$TLS" 'nas;rm'
vs --web 0.0.0.0:0 --web-tls "$TLS" --data "$DATA" "$MNT" | finds "without its web page: .*web-cert $TLS creates one"
vs_umount
vs web-cert "$TLS" localhost 127.0.0.1 nas.home >"$WORK/made"
equal "mode of the key" "$(stat -c %a "$TLS/privkey.pem")" 600
vs web-cert "$TLS" | finds 'has a certificate' # which stays
film=$(make_video mp4)
vs_mount --web 0.0.0.0:0 --web-tls "$TLS" --web-users "$WORK/users"
port=$(sed -n 's|^V-Stack: the web page is at https://0.0.0.0:\([0-9]*\)/$|\1|p' "$CASE_DIR/vstackfs.out")
equal "fingerprint" "$(fingerprint)" "$(tail -n 1 "$WORK/made")"
cp "$film" "$MNT/film.mp4"

# ---- who is served ----
vs web-user add anna --role administer --web-users "$WORK/users" <<<'correct horse' >>"$WORK/said"
equal "a stranger" "$(get /api/list -o "$WORK/said" -w '%{http_code}')" 401
get /sign-in -d '{"name": "anna", "password": "correct horse"}' -c "$WORK/cookie" -D "$WORK/headers" | finds '"role":"administer"'
finds -i '^Set-Cookie: .*; Secure' <"$WORK/headers"
refute finds -i '^Strict-Transport-Security' <"$WORK/headers" # It would apply to every port of this host.
if [ "$(id -u)" -eq 0 ]; then
    "$VSTACKFS" web "$MNT" --listen 127.0.0.1:443 --web-tls "$(dirname "$(find "$WORK" -name fullchain.pem | head -n 1)")" \
        --web-users "$WORK/users" >"$WORK/ready443" &
    await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready443"
    curl -skI --noproxy '*' https://localhost/sign-in.html | finds -i '^Strict-Transport-Security: max-age='
    refute finds -i '^Strict' <<<"$(curl -skI --noproxy '*' -H 'Host: localhost:8443' https://localhost/sign-in.html)" # a forwarded port
    kill $!
fi
get '/file?path=film.mp4' -b "$WORK/cookie" | cmp - "$film"
get "/upload?path=text.srt" -b "$WORK/cookie" -H "Origin: https://localhost:$port" -d text | finds '"state":"stored"'
curl -sS "http://127.0.0.1:$port/" | finds 'accepts only HTTPS'
refute curl -sS --tls-max 1.2 -k "https://127.0.0.1:$port/"

equal "the certificate's name" "$(get / -H 'Host: NAS.home:1' -o /dev/null -w '%{http_code}')" 200
equal "another name" "$(get / -H 'Host: other.home' -o /dev/null -w '%{http_code}')" 421

# ---- a new certificate ----
cp "$TLS/privkey.pem" "$WORK/former.pem"
exec 5< <(get '/file?path=film.mp4' -b "$WORK/cookie") # goes on meanwhile
cmp -n 1 "$film" <(dd bs=1 count=1 status=none <&5)
vs web-cert "$TLS" --force localhost >"$WORK/made"
equal "fingerprint of the new one" "$(fingerprint)" "$(tail -n 1 "$WORK/made")"
cp "$WORK/former.pem" "$TLS/privkey.pem" # does not belong to it
equal "fingerprint while the files do not fit" "$(fingerprint)" "$(tail -n 1 "$WORK/made")"
cmp -i 1:0 "$film" - <&5
exec 5<&-

# ---- behind Nginx, in a second server that knows the session of the first ----
command -v nginx >/dev/null || skip "there is no nginx"
vs web-cert "$TLS" --force videos.example >"$WORK/made"
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" --web-hosts other.example:videos.example >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
mkdir "$WORK/nginx"
{
    echo "daemon off; master_process off; pid $WORK/nginx/pid; events {} http { access_log off;"
    printf '%s_temp_path '"$WORK/nginx;" client_body proxy fastcgi uwsgi scgi
    sed "s|listen 443|listen unix:s|; s|/etc/letsencrypt/live/videos.example|$TLS|; s|//127.0.0.1:8080|//$(sed 's/.* //' "$WORK/ready")|" \
        "$ROOT/mount-examples/nginx.conf"
    echo "}"
} >"$WORK/nginx/conf"
(cd "$WORK/nginx" && exec nginx -e stderr -c "$WORK/nginx/conf") &
nginx=$!
await "$PATIENCE_S" test -S "$WORK/nginx/s"
proxied() { (cd "$WORK/nginx" && curl -fsS -m "$PATIENCE_S" -k --unix-socket s -H "Cookie: $cookie" "https://videos.example$1" "${@:2}"); }
cookie=vstack=$(awk '/vstack/ { print $NF }' "$WORK/cookie")
finds -i '^Set-Cookie: .*; Max-Age=2592000' <"$WORK/headers"
proxied '/file?path=film.mp4' | cmp - "$film"
make_bytes "$WORK/part" $((8 * MIB))
proxied '/upload?path=part' -H 'Origin: https://videos.example' --data-binary "@$WORK/part" | finds '"state":"stored"'
cookie=$(proxied /sign-in -d '{"name": "anna", "password": "correct horse"}' -D - | sed -n 's/^Set-Cookie: \([^;]*\).*; Secure.*/\1/p')
proxied /api/me | finds anna
proxied /sign-out -X POST
refute proxied /api/me
kill $nginx
vs_umount
