#!/usr/bin/env bash
# The web page from a metadata replica (vstack-meta --web), in a real Chromium: a film plays while another
# replica and a node are stopped, and the picture of a chunk shows who agrees and who is away. The page's
# mount ends with the replica, however that ends.
. "$(dirname "$0")/../cluster_lib.sh"
plain_http "a browser reads the API of a replica"

for program in chromium chromedriver; do
    command -v $program >/dev/null || skip "$program is missing: apt-get install chromium chromium-driver"
done

# Replica 1 again, with a page.
meta_start() {
    "${replica[@]}" --web 127.0.0.1:0 >>"$WORK/meta.out" 2>>"$WORK/meta.err" &
    meta=$!
    page_await
}
# A new process serves the page: $page. $keeper cleans up behind it (fs/web/process/web_mount.c).
page_await() {
    await "$PATIENCE_S" has_new_page "${page:-}"
    port=$(curl -sf "$url/health" | jq .web_port)
    page=$(pgrep -P "$meta")
    keeper=$(pgrep -P "$page")
}
has_new_page() {
    local now
    now=$(pgrep -P "$meta") && [ "$now" != "$1" ] && pgrep -P "$now" && curl -sf "$url/health" | jq -e .web_port
}
page_is_mounted() {
    grep -qF "$DATA/metas/1/" /proc/self/mountinfo
}
page_is_gone() {
    process_gone "$page" && process_gone "$keeper" && ! page_is_mounted
}

# An upload needs only a majority, and the picture must show that replicas 1 and 2 agree.
chunks_reached_replica_1() {
    local video chunk
    for video in "$MNT"/*.mp4; do
        chunk=$(curl -sf "$url/manifest/$(stat -c %i "$video")" | jq -r '.chunks[0].id')
        curl -sf "$url/consensus/$chunk" | jq -e '.replicas[:2] | .[0].state == "live" and .[0].accepted == .[1].accepted' || return
    done
}

cl_up --metas 3
cp "$(make_video mp4 small)" "$MNT/Night Train.mp4"
cp "$(make_video mp4 small)" "$MNT/<script>alert(1)<img src=x onerror=alert(1)>.mp4"
url=$(jq -r '.metas[0].url' "$DATA/cluster.json")
mapfile -d '' replica <"/proc/$(meta_pid 1)/cmdline"
replica[0]=$VSTACK_META
await "$PATIENCE_S" chunks_reached_replica_1
cl_kill9_metas 1
default_timeouts meta_start

cl_signal_metas STOP 3
cl_signal STOP n2
PYTHONPATH=$ROOT/tests/e2e python3 "$ROOT/tests/e2e/web_meta.py" "$url" "http://127.0.0.1:$port"
cl_signal_metas CONT 3
cl_signal CONT n2

# Programs get what they always got, whatever name they use for the replica.
chunk=$(curl -sf "$url/manifest/$(curl -sf "$url/videos" | jq '.videos[0].id')" | jq -r '.chunks[0].id')
equal "to a program" "$(curl -sf -H 'Host: replica.example' "$url/consensus/$chunk" | jq -r .agreed)" true
equal "to another site" "$(curl -s -o "$WORK/said" -w '%{http_code}' -H 'Origin: http://evil.example' \
    -d '{"state":"draining"}' "$url/nodes/n1/state")" 403

page_is_mounted || fail "the mount of the page is not where it was looked for"
kill -KILL "$page" # the page alone: it comes back
page_await
kill -KILL "$meta"
await "$PATIENCE_S" page_is_gone
meta_start
kill "$meta"
wait "$meta" || fail "the replica ended with $?: $(tail -n 3 "$WORK/meta.err")"
! page_is_mounted || fail "the replica has ended, and the mount of its page is still there"
await "$PATIENCE_S" page_is_gone
echo "ok: $url"
