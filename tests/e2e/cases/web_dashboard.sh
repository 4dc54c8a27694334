#!/usr/bin/env bash
# The dashboard of a cluster in a real Chromium, on a phone and by keyboard: disks, streams and charts, a scrub,
# a drill, a drain, and a disk that dies.
. "$(dirname "$0")/../cluster_lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

cl_up --nodes 6 --metas 1
cp "$(make_video mp4)" "$MNT/Wedding.mp4"
await "$PATIENCE_S" vattr "$MNT/Wedding.mp4" duration
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-manage >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
python3 "$ROOT/tests/e2e/web_dashboard.py" "http://$(sed 's/.* //' "$WORK/ready")/" "$(node_pid n3)"
