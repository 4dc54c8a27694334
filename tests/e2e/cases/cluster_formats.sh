#!/usr/bin/env bash
# Members of different cluster formats refuse each other, and every message says what to do. Copies of the programs with
# another name for the header stand in for a release without it; long/upgrade_cluster.sh runs the real ones.
. "$(dirname "$0")/../upgrade_lib.sh"

OTHER=$WORK/other
REMEDY='install the same release of V-Stack on every machine, and then restart all'

our_node_pids() {
    pids_of "$BUILD"/vstack-{node,meta}
    pids_of "$OTHER"/vstack-{node,meta}
}

status_of_cluster_is() {
    [ "$(reported vs status --json --cluster "$DATA/cluster.json" | jq -r '"\(.state) \(.cause)"')" = "$1" ]
}

code_of() { # PATH CURL_OPTION...
    curl -s --noproxy '*' -o "$WORK/body" -w '%{http_code}' "${@:2}" "$(jq -er '.metas[0].url' "$DATA/cluster.json")$1"
}

mkdir "$OTHER"
for program in vstackfs vstack-meta vstack-node; do
    LC_ALL=C sed 's/VStack-Format/VStack-Former/g' "$BUILD/$program" >"$OTHER/$program"
    chmod +x "$OTHER/$program"
done

echo "== a setting that forbids the upgrade stops the replica before it changes anything"
refute timeout "$PATIENCE_S" env VSTACK_MAX_FORMAT=11 "$VSTACK_META" --trust-local-users --id 1 --data "$WORK/never" --listen 127.0.0.1:0
tail -n 1 "$CASE_DIR/said" | finds 'remove the variable'
absent "$WORK/never"

make_bytes "$WORK/video" "$MIB"
cl_daemons --metas 3
cl_mount "$MNT"
cp "$WORK/video" "$MNT/video"
version=$("$VSTACK_META" --version | cut -d ' ' -f 2)
format=$(meta_health 1 .format)
equal "announcement" "$(meta_health 1 '"\(.version) \(.max_format)"')" "$version $format"
equal "the text that the package looks for" "$(grep -aoh 'VStack-Format: [0-9][0-9]*' "$BUILD"/vstack{fs,-meta,-node} | sort | uniq -c | xargs)" \
    "3 VStack-Format: $format"
shows_versions() { # COUNT ARGUMENT...
    [ "$(vs status "${@:2}" | grep -cF "  version $version")" = "$1" ]
}
await "$PATIENCE_S" shows_versions 9 --mount "$MNT"
await "$PATIENCE_S" shows_versions 8 --cluster "$DATA/cluster.json"

echo "== scripts need no header, except on the routes between members"
equal "a script" "$(code_of /stats)" 200
equal "another format" "$(code_of /stats -H "VStack-Format: $((format + 1))")" 426
equal "a mount without the header" "$(code_of /meta -d x) $(jq -r .code "$WORK/body")" "426 other-format"
equal "a mount with it" "$(code_of /meta -d x -H "VStack-Format: $format")" 400

echo "== a node and a replica of another format are not used"
restart_node n1 "$OTHER"
await "$PATIENCE_S" status_is .cause other_format
vs_status .advice | finds 'Node n1 is not used'
restart_meta 3 "$OTHER"
await "$PATIENCE_S" status_of_cluster_is "degraded other_format"
await "$PATIENCE_S" grep -q "does not have cluster format $format .*$REMEDY" "$DATA/log/meta-1.log"
await "$PATIENCE_S" mkdir -p "$MNT/folder"
same "$WORK/video" "$MNT/video"
restart_daemons() {
    restart_node n1
    restart_meta 3
}
cured_by other_format restart_daemons
vs_umount

echo "== without a majority, nothing is taken for lost, and a service waits"
restart_meta 2 "$OTHER"
restart_meta 3 "$OTHER"
await "$PATIENCE_S" status_of_cluster_is "down other_format"
reported vs status --cluster "$DATA/cluster.json" >"$WORK/status"
finds 'vstackfs down' <"$WORK/status"
refute grep recover "$WORK/status"
restart_meta 1 "$OTHER"
vs_refused "have another cluster format; $REMEDY" status --cluster "$DATA/cluster.json"
vs_refused "have another cluster format; $REMEDY" --cluster "$DATA/cluster.json" --data "$MNT.data" "$MNT"
"$VSTACKFS" -f --cluster "$DATA/cluster.json" --data "$MNT.data" "$MNT" 2>"$WORK/service.log" &
service=$!
await "$PATIENCE_S" grep -q "waiting, because .*$REMEDY" "$WORK/service.log"
refute is_mounted
restart_meta 1
restart_meta 2
await "$PATIENCE_S" is_mounted
same "$WORK/video" "$MNT/video"
exists "$MNT/folder"
vs umount "$MNT"
wait "$service"
