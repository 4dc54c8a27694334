#!/usr/bin/env bash
# Who has the certificate of a viewer sees films and says what was watched, but changes nothing: neither through a mount, which is read-only,
# nor by asking the metadata and the nodes.
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it makes a read-only mount writable"
TV=$CASE_DIR/tv

# ask MEMBER PATH [OPTION...]: as the viewer
ask() {
    local url
    url=$(jq -r --arg id "${1#*/}" '(.metas + .nodes)[] | select(.id == $id) | .url' "$DATA/cluster.json")
    curl -sS --max-time "$PATIENCE_S" --cacert "$DATA/tls/ca.crt" --cert "$DATA/tls/viewer-tv/own.crt" --key "$DATA/tls/viewer-tv/own.key" \
        --connect-to "::${url#https://}" "https://${1#*/}.${1%/*}.vstack$2" "${@:3}"
}
is_logged() { # PROCESS TEXT
    grep -qF "$2 -> refused" "$DATA/log/$1.log"
}

film=$(make_video mkv)
cl_up --tls --metas 1 --nodes 3
cp "$film" "$MNT/film.mkv"
vs cluster member "$DATA/tls" viewer/tv | finds 'viewer-tv has the certificates of viewer/tv'
jq --arg tls "$DATA/tls/viewer-tv" '.tls = $tls' "$DATA/cluster.json" >"$WORK/tv.json"
mkdir "$TV"
timeout "$PATIENCE_S" "$VSTACKFS" --cluster "$WORK/tv.json" --data "$TV.data" "$TV" >"$WORK/greeting" 2>>"$CASE_DIR/vstackfs.err" </dev/null
finds "$TV is read-only, because its certificate is that of viewer/tv" <"$WORK/greeting"
same "$film" "$TV/film.mkv"
expect_errno EROFS unlink "$TV/film.mkv"
MNT=$TV eventually_equal "state of the cluster, as a viewer sees it" ok vs_status .state
cp "$film" "$MNT/later.mkv"
same "$film" "$TV/later.mkv"

# ---- the metadata and the nodes say no, too ----
force_writable "$TV"
expect_errno EROFS unlink "$TV/film.mkv"
expect_errno EROFS mkdir "$TV/folder"
await "$PATIENCE_S" is_logged meta-1 'viewer/tv may not change anything; its role is read-only'
id=$(ask meta/1 /videos | jq '.videos[] | select(.path == "film.mkv") | .id')
chunk=$(ask meta/1 "/manifest/$id" | jq -r '.chunks[0].id')
ask meta/1 "/video/$id/view" -d '{"request": "000102030405060708090a0b0c0d0e0f"}' | finds '"views":1'
ask meta/1 "/redundancy/override/$id" -X DELETE | finds 'viewer/tv may not access /redundancy/override/'
fragment=$(ask node/n1 /list | grep -F "$chunk")
ask node/n1 "/chunk/$fragment" -o "$WORK/fragment"
[ -s "$WORK/fragment" ] || fail "a viewer gets no fragment"
ask node/n1 "/chunk/$fragment" -X DELETE | finds 'viewer/tv may not access /chunk/'
"$ROOT/tests/e2e/ticket.py" "$DATA/tls/viewer-tv" 127.0.0.1 "$(jq -r '.metas[0].url | split(":")[2]' "$DATA/cluster.json")" 1 "$chunk" \
    2>"$WORK/no_ticket" && fail "a viewer got a ticket"
finds 'status 0' <"$WORK/no_ticket"
timeout "$PATIENCE_S" "$VSTACKFS" umount "$TV"
same "$film" "$MNT/film.mkv"
cl_down
