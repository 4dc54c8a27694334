#!/usr/bin/env bash
# A metadata replica was away for longer than the others keep changes: it gets the namespace of another one,
# begins again with it by itself and as the same process, and its vote counts.
. "$(dirname "$0")/../cluster_lib.sh"

CHANGES=400 CHANGE_BYTES=60000 # 24 MB: more than a replica keeps for others

meta_url() { jq -er ".metas[] | select(.id == \"$1\") | .url" "$DATA/cluster.json"; }
applied() { curl -sS -m "$PATIENCE_S" "$(meta_url "$1")/health" | jq -er .applied_slot; }
has_applied() { [ "$(applied "$1" 2>/dev/null || echo 0)" -ge "$2" ]; }
writes() { cp "$WORK/noise.bin" "$MNT/$1.bin" 2>>"$CASE_DIR/cp.err"; }

make_bytes "$WORK/noise.bin" $((CHUNK + 4321))
cl_up --metas 3
await "$PATIENCE_S" writes before
cl_kill9_metas 3
python3 - "$MNT/before.bin" "$CHANGES" "$CHANGE_BYTES" <<'EOF' || fail "a change was refused"
import os, sys
for n in range(int(sys.argv[2])):
    os.setxattr(sys.argv[1], "user.note", bytes([n % 256]) * int(sys.argv[3]))
EOF
cl_up
pid=$(meta_pid 3)
await "$PATIENCE_S" has_applied 3 "$(applied 1)"
await "$PATIENCE_S" grep -q 'restarting from replica' "$DATA/log/meta-3.log"
equal "the process of replica 3" "$(meta_pid 3)" "$pid"
kill -0 "$pid" || fail "replica 3 is another process"

# Its vote is needed, and what it has got.
cl_kill9_metas 1
await "$PATIENCE_S" writes after
for name in before after; do same "$WORK/noise.bin" "$MNT/$name.bin"; done
equal "the last change" "$(getfattr --only-values -n user.note "$MNT/before.bin" | wc -c)" "$CHANGE_BYTES"
cl_down
