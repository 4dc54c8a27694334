#!/usr/bin/env bash
# mount-examples/docker: docker-compose understands the files, and their services, run as processes with names and
# addresses of their own, are a library with a web page.
if [ -z "${VS_OWN_MACHINE:-}" ] && [ "$(id -u)" -eq 0 ]; then
    VS_OWN_MACHINE=1 exec unshare --mount --net --pid --fork --kill-child --mount-proc bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
need_root "it mounts, and makes a network"
command -v docker-compose >/dev/null || skip "docker-compose is missing (package docker-compose)"

services=()
at_exit() {
    ! is_mounted || "$VSTACKFS" umount "$MNT"
    [ ${#services[@]} -eq 0 ] || kill "${services[@]}" 2>/dev/null
    await "$PATIENCE_S" all_gone
}
all_gone() {
    ! pgrep -x vstack-node\|vstack-meta
}
page() { # SERVICE: as a browser asks for it, through the port that Docker opens
    curl -sSf -m "$PATIENCE_S" -H "Host: 127.0.0.1:8080" "http://$1:8080/"
}
compose_up() { # FILE
    sed -i "s|/srv/vstack/videos|$MNT|; s|source: /disks|source: $CASE_DIR/volumes|; s|- /var/lib/vstack:|- $CASE_DIR/volumes/data:|" "$WORK/$1"
    sed -i "s|source: /srv/vstack|source: $WORK|" "$WORK/$1"
    FIRST=${FIRST---new} docker-compose -f "$WORK/$1" config >"$WORK/config" 2>"$WORK/said" ||
        fail "docker-compose config: $(cat "$WORK/said")"
    PATH=$BUILD:$PATH "$ROOT/tests/e2e/compose.py" "$CASE_DIR/volumes" <"$WORK/config" >"$WORK/pids"
    mapfile -t services <"$WORK/pids"
}

ip link set lo up
cp "$ROOT"/mount-examples/docker/* "$WORK"
mkdir -p "$CASE_DIR"/volumes/{1..5}
make_bytes "$WORK/film.bin" $((CHUNK + 4321))

# One container: its videos outlast it, and two of its disks.
EXISTING='' compose_up single.yaml
await "$PATIENCE_S" page vstack
cp "$WORK/film.bin" "$MNT/inbox/"
published "$MNT/film.bin"
kill "${services[@]}"
await "$PATIENCE_S" process_gone "${services[@]}"
refute is_mounted
rm -r "$CASE_DIR"/volumes/{1,4}
compose_up single.yaml
await "$PATIENCE_S" page vstack
same "$WORK/film.bin" "$MNT/film.bin"
kill "${services[@]}"
await "$PATIENCE_S" process_gone "${services[@]}"

sed -i "s|/tls/ca/|$CASE_DIR/volumes/tls-|" "$WORK/cluster.json"
compose_up compose.yaml
equal "services" "${#services[@]}" 9
await "$PATIENCE_S" page mount
is_complete() { status_is '"\(.state) \(.metas | length) \(.nodes | length)"' "ok 3 5"; }
await "$PATIENCE_S" is_complete
cp "$WORK/film.bin" "$MNT/inbox/"
published "$MNT/film.bin"
same "$WORK/film.bin" "$MNT/film.bin"
await "$PATIENCE_S" is_complete
has_usual_scheme() { [ "$(vattr "$MNT/film.bin" stored_as)" = rs:3+2 ]; }
await "$PATIENCE_S" has_usual_scheme # An upload leaves out a node whose first heartbeat is late.

# A service can read no key but its own. Only the replicas, which renew certificates, have that of the authority.
keys_of() { # SERVICE
    jq --yaml-input -r ".services.$1.volumes[] | .source? // split(\":\")[0]" "$WORK/config" | grep '^tls' |
        while read -r volume; do find "$CASE_DIR/volumes/$volume" -name '*.key' -printf '%P\n'; done | sort | xargs
}
for service in n{1..5} mount; do equal "the keys of $service" "$(keys_of "$service")" own.key; done
for service in meta{1..3}; do equal "the keys of $service" "$(keys_of "$service")" "ca.key own.key"; done

# Without a certificate no daemon responds.
for address in meta1:7101 n1:7001; do
    refute curl -sSf -m "$PATIENCE_S" "http://$address/health"
    refute curl -sSfk -m "$PATIENCE_S" "https://$address/health"
done

# The next start keeps the certificate authority.
"$VSTACKFS" umount "$MNT"
kill "${services[@]}" 2>/dev/null || :
await "$PATIENCE_S" all_gone
cp "$CASE_DIR/volumes/tls/ca/ca.crt" "$WORK"
FIRST='' compose_up compose.yaml
await "$PATIENCE_S" page mount
same "$WORK/ca.crt" "$CASE_DIR/volumes/tls/ca/ca.crt"
same "$WORK/film.bin" "$MNT/film.bin"
