#!/usr/bin/env bash
# Prometheus scrapes the mount and every daemon of a cluster from `setup`, with the example and the commands in it.
. "$(dirname "$0")/../deploy_lib.sh"
command -v prometheus >/dev/null || skip "prometheus is not installed"

dp_machine alpha
sed -i 's/^OPTIONS=/&--web 127.0.0.1:8080/' "$(dp_config alpha)/mount.conf"
dp_setup alpha

cp "$ROOT/mount-examples/prometheus-alerts.yml" "$WORK/"
sed "s|/etc/vstack|$(dp_config alpha)|g; s|/etc/prometheus|$WORK|g; s/-o prometheus/-o root/" \
    "$ROOT/mount-examples/prometheus-tls.yml" >"$WORK/prometheus.yml"
sed -n 's/^#      //p' "$WORK/prometheus.yml" >"$WORK/monthly"
dp_on alpha sh -e "$WORK/monthly"
first=$(cat "$WORK/vstack/own.crt")
dp_on alpha sh -e "$WORK/monthly"
[ "$(cat "$WORK/vstack/own.crt")" != "$first" ] || fail "the certificate was not renewed"

sed -i -E 's/scrape_interval: 15s/scrape_interval: 3s/; s/, "(beta|gamma):[0-9]+"//g' "$WORK/prometheus.yml"
setpriv --pdeathsig KILL nsenter --net=/run/netns/alpha prometheus --config.file "$WORK/prometheus.yml" \
    --storage.tsdb.path "$WORK/tsdb" --web.listen-address 127.0.0.1:9090 2>"$WORK/prometheus.log" &
query_is() {
    dp_on alpha curl -fs --noproxy '*' --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query |
        jq -e --arg want "$2" '.data.result[0].value[1] == $want' >/dev/null
}
await "$PATIENCE_S" query_is 'sum(up)' 4
await "$PATIENCE_S" query_is 'vstack_mount_verdict{state="ok"}' 1
