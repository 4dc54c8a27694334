#!/usr/bin/env bash
# Each notification service accepts an alert about lost files, whose names stay text and are sent only on request. A
# receiver's error is shown without the URL. Heartbeats repeat. The real ntfy is used, too, where it is installed.
. "$(dirname "$0")/../lib.sh"

setpriv --pdeathsig KILL python3 "$ROOT/tests/e2e/alert_services.py" "$WORK" &
await "$PATIENCE_S" test -s "$WORK/port"
server=http://127.0.0.1:$(cat "$WORK/port")
# shellcheck disable=SC2016  # no shell may expand it
name='@everyone <!channel> *a_b* `c` [d](e) & \ ä.bin'

vs_mount --heartbeat-url "$server/ping/deleted"
vs_refused 'alert heartbeat: not delivered: the service does not know this check' alert test --mount "$MNT"
vs_remount --alert-url http://127.0.0.1:99999/x
vs_refused 'not delivered: the host or the port of its URL is not valid' alert test --mount "$MNT"
vs_remount --alert-url "$server/api/webhooks/2/hunter2" --heartbeat-url "$server/hunter2"
vs_refused 'alert url: not delivered: the service does not know this address: Unknown Webhook /api/webhooks/[*]{3}/[*]{3}$' \
    alert test --mount "$MNT"
vs_refused 'alert heartbeat: not delivered: the service does not know this address: no such check' alert test --mount "$MNT"
head -c "$MIB" /dev/urandom >"$MNT/$name"
sync "$MNT/$name"
await_full_redundancy
vs_umount
for node in n1 n2 n3; do mv "$DATA/nodes/$node" "$WORK/"; done

(umask 077 && echo "$server/ping/hunter2" >"$WORK/url")
vs_mount --alert-url "$server/api/webhook/hunter2" --heartbeat-url-file "$WORK/url" --alert-interval 1
await "$PATIENCE_S" grep -qs "is lost" "$WORK/home_assistant"
await "$PATIENCE_S" awk 'END { exit NR < 3 }' "$WORK/heartbeat"
vs_umount
! finds -F everyone "$WORK/home_assistant" || fail "a file name was sent without --alert-file-names"

for pair in "discord=$server/api/webhooks/1/hunter2" "slack=$server/services/T0/B0/hunter2" "ntfy=ntfy+$server/hunter2" \
    "gotify=$server/message?token=hunter2" "home_assistant=$server/api/webhook/hunter2"; do
    vs_mount --alert-url "${pair#*=}" --alert-file-names --alert-interval 1
    await "$PATIENCE_S" grep -qsxF "$name" "$WORK/${pair%%=*}"
    vs_umount
done

if command -v ntfy >/dev/null; then
    port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
    : >"$WORK/ntfy.yml"
    setpriv --pdeathsig KILL ntfy serve --config "$WORK/ntfy.yml" --listen-http "127.0.0.1:$port" \
        --visitor-request-limit-exempt-hosts 127.0.0.1 2>"$WORK/ntfy.log" &
    has_message() {
        curl -fs --noproxy '*' "http://127.0.0.1:$port/hunter2/json?poll=1" |
            jq -es --arg name "$name" 'any(.priority == 5 and (.title | test("cannot read")) and (.message | endswith($name)))' >/dev/null
    }
    vs_mount --alert-url "ntfy+http://127.0.0.1:$port/hunter2" --alert-file-names --alert-interval 1
    await "$PATIENCE_S" has_message
else
    echo "ntfy is not installed: only its stand-in is tested"
fi
! finds hunter2 "$DATA/vstackfs.log" "$CASE_DIR/vstackfs.err" || fail "a secret has leaked"
