#!/usr/bin/env bash
# The daemons of `vstackfs up` refuse other local users, unless it is given --trust-local-users. A cluster without
# certificates gets them at its next start, and so does one that has lost them, or has them from a wrong clock.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "a second user"

as_stranger() { setpriv --reuid "$NOBODY" --regid "$NOBODY" --clear-groups "$@"; }

# The statuses that another user gets for the names and the fragments, by HTTP and by HTTPS.
statuses() {
    local address scheme
    for address in $(jq -r '(.metas[].url + "/videos"), (.nodes[].url + "/list") | sub(".*//"; "")' "$DATA/cluster.json"); do
        for scheme in http https; do
            as_stranger curl -sk --noproxy '*' -m "$PATIENCE_S" -o /dev/null -w '%{http_code}\n' "$scheme://$address" || :
        done
    done | sort -u | xargs
}
is_open() { equal "what another user gets" "$(statuses)" "000 200"; }
is_closed() {
    equal "what another user gets" "$(statuses)" "400 403"
    equal "keys that others may read" "$(find "$DATA/tls" -name '*.key' -perm /077)" ""
}
works() {
    same "$WORK/video" "$MNT/video"
    cp "$WORK/video" "$MNT/$1"
    cl_stored_as "$MNT/$1" rs:3+2
}

make_bytes "$WORK/video" 300000

echo "== a new cluster, without replicas"
DATA=$CASE_DIR/new cl_daemons --metas 0 --nodes 1
DATA=$CASE_DIR/new is_closed
DATA=$CASE_DIR/new cl_down

echo "== an open cluster stays open while it runs"
vs_refused 'exclude each other' up --dir "$DATA" --tls --trust-local-users
cl_up --trust-local-users
is_open
cp "$WORK/video" "$MNT/video"
cl_stored_as "$MNT/video" rs:3+2
cl_kill9 n1
vs_refused "trusts every local user.*vstackfs down --dir $DATA" up --dir "$DATA" --tls
cl_daemons
is_open
cl_down

echo "== its next start closes it, also without one of its disks"
mv "$DATA/nodes/n5" "$WORK/n5"
cl_up --degraded
same "$WORK/video" "$MNT/video"
mv "$WORK/n5" "$DATA/nodes/n5"
cl_up
is_closed
works closed
vs_refused 'is running with TLS' up --dir "$DATA" --trust-local-users

echo "== lost certificates"
rm -r "$DATA/tls"
cl_down
cl_up
is_closed
works replaced
cl_down

echo "== certificates that were renewed while the clock was a year ahead"
set_clock $((365 * 24))
with_clock cl_daemons
cl_down
cl_up
works corrected
cl_down

echo "== opened again"
cl_up --trust-local-users
is_open
works opened
cl_down
