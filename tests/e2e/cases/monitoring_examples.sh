#!/usr/bin/env bash
# The alerts and the dashboard use only figures that a mount, a node or a replica exports; all texts of figures are
# valid; promtool, where it is installed, tests the alerts.
. "$(dirname "$0")/../cluster_lib.sh"

examples=$ROOT/mount-examples
cl_up --metas 3
await 30 grep -q vstack_mount_repair "$MNT/.vstack/metrics" # once a replica leads and has looked at the stores

# exported WHERE: the names in a text of figures that comes from there.
exported() { python3 "$ROOT/tests/e2e/metrics_text.py" || fail "the figures of $1 are no valid text"; }

exported "the mount" <"$MNT/.vstack/metrics" >"$WORK/names"
for url in $(jq -r '(.nodes + .metas)[].url' "$DATA/cluster.json"); do
    curl -sS -m "$PATIENCE_S" "$url/metrics" >"$WORK/text"
    exported "$url" <"$WORK/text" >>"$WORK/names"
done
for example in "$examples"/prometheus-alerts.yml "$examples"/grafana.json; do
    grep -oE 'vstack_[a-z0-9_]+' "$example" | sort -u >"$WORK/used"
    at_least "figures in $example" "$(wc -l <"$WORK/used")" 8
    equal "figures in $example that nothing exports" "$(comm -13 <(sort -u "$WORK/names") "$WORK/used" | xargs)" ""
done
jq -e '[.panels[].id] | length == (unique | length)' "$examples/grafana.json" >/dev/null || fail "two panels have one id"

if command -v promtool >/dev/null; then
    cp "$examples"/prometheus*.yml "$ROOT/tests/e2e/prometheus_alerts_test.yml" "$WORK/"
    promtool check config "$WORK/prometheus.yml" >"$WORK/said" 2>&1 || fail "promtool: $(cat "$WORK/said")"
    promtool test rules "$WORK/prometheus_alerts_test.yml" >"$WORK/said" 2>&1 || fail "promtool: $(cat "$WORK/said")"
else
    echo "promtool is not installed (it is in the package prometheus): the alerts are not tested"
fi
