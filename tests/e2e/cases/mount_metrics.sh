#!/usr/bin/env bash
# The metrics of a mount are valid Prometheus text, and say what happened: films written, played, stores lost.
. "$(dirname "$0")/../lib.sh"

at_exit() { [ -z "${rest:-}" ] || exec {rest}>&-; }

figures() { cat "$MNT/.vstack/metrics"; }

# metric SERIES: its value.
metric() {
    figures | awk -v want="$1" '$1 == want { print $2; found = 1 } END { exit !found }' || fail "no metric $1"
}

# agrees SERIES FILTER: it is what the status says.
agrees() { [ "$(metric "$1")" = "$(vs_status "$2")" ]; }

metric_is() { [ "$(metric "$1")" = "$2" ]; }

# valid WHEN: by our own checker, and by Prometheus' if it is installed.
valid() {
    figures >"$WORK/text"
    python3 "$ROOT/tests/e2e/metrics_text.py" <"$WORK/text" >"$WORK/names" || fail "$1: the text is not valid"
    if type promtool >/dev/null 2>&1; then
        promtool check metrics <"$WORK/text" || fail "$1: promtool refuses the text"
    fi
}

vs_mount
valid "empty mount"
equal stores "$(metric 'vstack_mount_stores{state="up"}')" 5
at_most chunks "$(metric vstack_mount_chunks)" 4 # of the metadata snapshot, some seconds after the start
timely equal chunks "$(metric vstack_mount_chunks)" 0

make_bytes "$WORK/film" $((2 * CHUNK))
mkfifo "$WORK/rest"
cat "$WORK/film" "$WORK/rest" >"$MNT/film.mkv" &
exec {rest}>"$WORK/rest" # until this is closed, the copy is not at its end
await 20 metric_is vstack_mount_written_bytes_total $((2 * CHUNK))
equal uploads "$(metric vstack_mount_uploads)" 1
equal "its path" "$(jq -r '.uploads[].path' "$MNT/.vstack/live")" film.mkv
exec {rest}>&-
wait $!
await 10 metric_is vstack_mount_uploads 0
await 10 agrees vstack_mount_chunks .chunks
at_least chunks "$(metric vstack_mount_chunks)" 2
cat "$MNT/film.mkv" >/dev/null
await 10 agrees vstack_mount_file_bytes .logical_bytes

# With three of five stores gone chunks are lost; with one of them back they are only at risk.
await_full_redundancy
vs_umount
mkdir "$CASE_DIR/aside"
mv "$DATA/nodes"/n{1,2,3} "$CASE_DIR/aside/"
vs_mount
valid "stores lost"
equal "stores down" "$(metric 'vstack_mount_stores{state="down"}')" 3
equal "a store that is down" "$(metric 'vstack_mount_store_up{store="n1"}')" 0
at_least "chunks lost" "$(metric vstack_mount_chunks_lost)" 2
await 10 agrees vstack_mount_chunks_lost .chunks_lost
vs_umount
mv "$CASE_DIR/aside/n1" "$DATA/nodes/"
vs_mount
equal "chunks lost, with a store back" "$(metric vstack_mount_chunks_lost)" 0
at_least "chunks at risk" "$(metric vstack_mount_chunks_at_risk)" 2
await 10 agrees vstack_mount_chunks_at_risk .chunks_degraded
