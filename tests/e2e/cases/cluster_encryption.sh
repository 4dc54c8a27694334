#!/usr/bin/env bash
# An encrypted cluster: the first mount makes the key, another mount needs it. Nodes and replicas show no film, nodes no
# name either, and a lost node is made good by replicas that have no key.
. "$(dirname "$0")/../bench_lib.sh"
plain_http "its own client of the metadata has no certificate"

sentence='Nobody but the owner reads this sentence.'
{ yes "$sentence" || :; } | head -c $((2 * CHUNK + 12345)) >"$WORK/diary.txt"
umask 077
echo 'correct horse battery' >"$CASE_DIR/a,b.key" # a comma separates mount options
umask 022

refute "$VSTACKFS" up --dir "$DATA" --encrypt --key-file "$CASE_DIR/a,b.key"
cl_up --nodes 6 --repair-after 1 --encrypt --key-file "$CASE_DIR/a,b.key"
echo "$sentence" >"$MNT/small.txt"
cp "$WORK/diary.txt" "$MNT/inbox/"
published "$MNT/diary.txt"
same "$WORK/diary.txt" "$MNT/diary.txt"
mkdir "$CASE_DIR/two"
refute "$VSTACKFS" --cluster "$DATA/cluster.json" --data "$CASE_DIR/two.data" "$CASE_DIR/two" </dev/null
grep -q 'no key was given' "$CASE_DIR/said"
cl_mount "$CASE_DIR/two" --key-file "$CASE_DIR/a,b.key"
same "$WORK/diary.txt" "$CASE_DIR/two/diary.txt"

# The mounts that commands make for themselves need the key, too.
bench=("$VSTACKFS" bench --cluster "$DATA/cluster.json" --size 4M read)
vs_refused 'no key was given; give --key-file' "${bench[@]:1}"
"${bench[@]}" --key-file "$CASE_DIR/a,b.key" >>"$CASE_DIR/said"
vs_refused 'no key was given; give --key-file' web --cluster "$DATA/cluster.json" --listen 127.0.0.1:0
"$VSTACKFS" web --cluster "$DATA/cluster.json" --listen 127.0.0.1:0 --key-file "$CASE_DIR/a,b.key" >"$WORK/ready" &
page=$!
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
curl -sf "http://$(sed 's/.* //' "$WORK/ready")/file?path=diary.txt" | cmp - "$WORK/diary.txt"
kill $page
wait $page || :

# No replica lets a client without the key begin a mount or an upload.
PYTHONPATH=$ROOT/tests/e2e python3 - "$DATA/cluster.json" <<'PYTHON'
import json, struct, sys
from meta_writers import CHANGE, Meta, head

MOUNT, SESSION_OPEN, ENCRYPTS, NEWER = 24, 13, 8, 4001
mount = head(MOUNT, 0, 0) + struct.pack("<Q", 99)
upload = head(SESSION_OPEN, 0, 0) + struct.pack("<QHI", 1, 0, 0)
for replica in json.load(open(sys.argv[1]))["metas"]:
    meta = Meta(int(replica["url"].rsplit(":", 1)[1]))
    for entry, flags, expected in (mount, 0, NEWER), (upload, 0, NEWER), (upload, ENCRYPTS, 0):
        status, _ = meta.ask(CHANGE, struct.pack("<I", len(entry)) + entry, flags)
        assert status & 0x7FFF == expected, (replica, flags, status)
PYTHON

cl_kill9 n2
cl_empty n2
await "$PATIENCE_S" status_is '"\(.nodes[] | select(.id == "n2") | .state) \(.chunks_degraded)"' "down 0"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
! grep -rlaF -e "$sentence" -e diary.txt "$DATA/nodes" || fail "these nodes show something"
! grep -rlaF "$sentence" "$DATA" || fail "these files show a film or a small file"
! grep -rlaF 'correct horse battery' "$DATA" "$CASE_DIR"/*.data "$CASE_DIR"/vstackfs.* || fail "these files show the passphrase"
for pid in $(our_node_pids; our_pids); do
    ! grep -qaF 'correct horse battery' "/proc/$pid/cmdline" "/proc/$pid/environ" || fail "process $pid shows the passphrase"
done
vs umount "$CASE_DIR/two"
cl_down
cl_up --degraded --key-file "$CASE_DIR/a,b.key"
same "$WORK/diary.txt" "$MNT/diary.txt"
