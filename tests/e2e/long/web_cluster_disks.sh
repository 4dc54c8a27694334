#!/usr/bin/env bash
# The disks of a cluster in a real Chromium: a dead one and a failing one are replaced, another is added, and the page
# says what to do about a disk of another machine. It shows SMART data, and the time left of a repair and a drain.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../smart_lib.sh"
plain_http "it starts a node by hand"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK DATA VSTACKFS VSTACK_NODE
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

eval "cluster_$(declare -f at_exit)"
at_exit() {
    cluster_at_exit
    unmount_small_disks "$WORK"/{new,spare,third}
}

for disk in new spare third; do smart_disk "$WORK/$disk"; done
cl_up --nodes 6 --metas 1 --allow-faults --repair-after 3600
# A file is on five of the six nodes, so it takes several to give each node some. With slow nodes, their repair lasts long
# enough to be seen.
make_bytes "$WORK/video" $((7 * CHUNK))
for n in {1..6}; do cp "$WORK/video" "$MNT/video$n"; done
for name in n3 n6; do
    await "$PATIENCE_S" status_is ".nodes[] | select(.id == \"$name\") | .fragment_bytes > 4 * $CHUNK" true
done
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-manage >"$WORK/ready" &
web=$!
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
cl_kill9 n3
# The page shows the failure at once, but only a node that the replica has declared down can be replaced.
await "$PATIENCE_S" grep -q 'node n3: .* -> down' "$DATA/log/meta-1.log"
python3 "$ROOT/tests/e2e/web_cluster_disks.py" "http://$(sed 's/.* //' "$WORK/ready")/"
for n in {1..6}; do same "$WORK/video" "$MNT/video$n"; done
kill "$web"
await "$PATIENCE_S" process_gone "$web"
cl_down
