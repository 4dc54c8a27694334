#!/usr/bin/env bash
# The reports of a large library come from the sums, after a start and with a disk missing.
# Only lost chunks cause a survey, which names the files.
. "$(dirname "$0")/../lib.sh"

CHUNKS=17000
DISKS=()
for n in 1 2 3 4 5 6 7; do
    mkdir "$WORK/disk$n"
    DISKS+=(--disk "$WORK/disk$n")
done
vs_mount "${DISKS[@]}"
vs_umount
"$BUILD/bench/scale_library" "$DATA" $CHUNKS 100

# The fragments have no payload, so nothing may be read, scrubbed or repaired.
start() { vs_mount_foreground --scrub-rate 0 --repair-after 1000000; }
holds() { [ "$(vs_status "$1")" = true ]; }
SURVEYED='chunks were checked'
surveys() { grep -c "$SURVEYED" "$CASE_DIR/vstackfs.err" || true; }
grep -qF "$SURVEYED" "$VSTACKFS" || fail "a survey no longer logs '$SURVEYED', so none would be counted"

start
await "$PATIENCE_S" holds ".chunks >= $CHUNKS and .chunks_degraded == 0 and .space.bytes >= .logical_bytes"
at_least "bytes of the files" "$(vs_status .logical_bytes)" $((CHUNKS * 3 * MIB)) # A chunk has 3 to 5 MiB.
equal "surveys of an intact library" "$(surveys)" 0
vs_umount

mv "$WORK/disk1" "$WORK/away1"
start
await "$PATIENCE_S" holds ".cause == \"node_down\" and .chunks_lost == 0 and .chunks_degraded > $CHUNKS / 2"
equal "surveys with one disk missing" "$(surveys)" 0
vs_umount

mv "$WORK/disk2" "$WORK/away2"
mv "$WORK/disk3" "$WORK/away3"
start
await "$PATIENCE_S" holds '.state == "lost" and .lost_files_complete'
holds '.lost_files_count == (.chunks_lost / 100 | floor) and (.lost_files[0] | test("^folder.*mkv$"))' ||
    fail "lost files: $(vs_status .)"
# If the repair's own pass provides the survey, only its beginning is logged.
grep -qE 'chunks were checked|checking the fragments of all chunks' "$CASE_DIR/vstackfs.err" || fail "no survey with lost chunks"
vs_umount
