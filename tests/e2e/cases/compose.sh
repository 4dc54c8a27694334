#!/usr/bin/env bash
# mount-examples/docker: docker-compose understands the file, and its services, run as processes with names and
# addresses of their own, are a cluster with a web page.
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
page() { # PATH: as a browser asks for it, through the port that Docker opens
    curl -sSf -m "$PATIENCE_S" -H "Host: 127.0.0.1:8080" "http://mount:8080$1"
}

ip link set lo up
cp "$ROOT"/mount-examples/docker/* "$WORK"
sed -i "s|source: /mnt/videos|source: $MNT|" "$WORK/compose.yaml"
FIRST=--new docker-compose -f "$WORK/compose.yaml" config >"$WORK/config" 2>"$WORK/said" ||
    fail "docker-compose config: $(cat "$WORK/said")"
mkdir "$CASE_DIR/volumes"
PATH=$BUILD:$PATH "$ROOT/tests/e2e/compose.py" "$CASE_DIR/volumes" <"$WORK/config" >"$WORK/pids"
mapfile -t services <"$WORK/pids"
equal "services" "${#services[@]}" 9

await "$PATIENCE_S" page /
is_complete() { status_is '"\(.state) \(.metas | length) \(.nodes | length)"' "ok 3 5"; }
await "$PATIENCE_S" is_complete
make_bytes "$WORK/film.bin" $((CHUNK + 4321))
cp "$WORK/film.bin" "$MNT/inbox/"
published "$MNT/film.bin"
same "$WORK/film.bin" "$MNT/film.bin"
await "$PATIENCE_S" is_complete
has_usual_scheme() { [ "$(vattr "$MNT/film.bin" stored_as)" = rs:3+2 ]; }
await "$PATIENCE_S" has_usual_scheme # An upload leaves out a node whose first heartbeat is late.
