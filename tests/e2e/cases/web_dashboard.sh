#!/usr/bin/env bash
# The dashboard of a cluster in a real Chromium, on a phone and by keyboard: disks, streams and charts, a scrub,
# a drill, a drain, and a disk that dies.
. "$(dirname "$0")/../cluster_lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

cl_up --nodes 6 --metas 1
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-manage >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
url=http://$(sed 's/.* //' "$WORK/ready")

# The page shows this error inside a sentence.
drill_error() { curl -fsS "$url/api/drill" | jq -er .error; }
curl -fsS -d '' "$url/api/drill" >/dev/null
await "$PATIENCE_S" drill_error
equal "a drill without videos" "$(drill_error)" "$MNT has no video of 1 MiB or more to play; copy one into its inbox"

cp "$(make_video mp4)" "$MNT/Wedding.mp4"
await "$PATIENCE_S" vattr "$MNT/Wedding.mp4" duration
python3 "$ROOT/tests/e2e/web_dashboard.py" "$url/" "$(node_pid n3)"
