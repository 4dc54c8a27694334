# shellcheck shell=bash
# Streams and uploads on a machine of deploy_lib.sh or deploy_systemd_lib.sh; see deploy_load.py.

# load_prepare NAME MOUNT WORK BYTES: store the video. MOUNT and WORK are the paths on that machine.
load_prepare() {
    LOAD_MACHINE=$1 LOAD_MOUNT=$2 LOAD_WORK=$3 LOAD_READS=0
    mkdir "$WORK/load"
    touch "$WORK"/load/{uploaded,failed,errors,reads}
    cp "$ROOT/tests/e2e/deploy_load.py" "$WORK"
    make_bytes "$WORK/video" "$4"
    make_bytes "$WORK/load/upload" $((4 * INLINE))
    dp_on "$1" cp "$3/video" "$2/video"
}

load_start() { # STREAMS
    dp_on "$LOAD_MACHINE" python3 "$LOAD_WORK/deploy_load.py" "$LOAD_MOUNT" "$LOAD_WORK/video" "$1" "$LOAD_WORK/load" \
        2>>"$CASE_DIR/load.err" &
    LOAD_PID=$!
}

load_has_more() { # FILE LINES
    [ "$(wc -l <"$WORK/load/$1")" -gt "$2" ]
}

# Wait for an upload and for reads that began after this call.
load_await_progress() {
    await "$PATIENCE_S" load_has_more uploaded $(($(wc -l <"$WORK/load/uploaded") + 1))
    await "$PATIENCE_S" load_has_more reads $(($(wc -l <"$WORK/load/reads") + 4))
}

# load_report TITLE: no read has failed. Sets LONGEST_MS, the longest since the last report.
load_report() {
    local reads
    reads=$(wc -l <"$WORK/load/reads")
    LONGEST_MS=$(awk -v from="$LOAD_READS" -v to="$reads" 'NR > from && NR <= to && $1 > max { max = $1 } END { print max + 0 }' "$WORK/load/reads")
    echo "$1: $((reads - LOAD_READS)) reads, the longest $LONGEST_MS ms; $(wc -l <"$WORK/load/uploaded") uploads so far, $(wc -l <"$WORK/load/failed") failed"
    LOAD_READS=$reads
    equal "$1: failed reads" "$(head -n 5 "$WORK/load/errors")" ""
}

load_stop() {
    touch "$WORK/load/stop"
    wait "$LOAD_PID" || : # It is killed if its machine loses power.
}

# The video and every acknowledged upload have their bytes.
load_verify() {
    dp_on "$LOAD_MACHINE" cmp "$LOAD_WORK/video" "$LOAD_MOUNT/video"
    dp_on "$LOAD_MACHINE" xargs -I NAME cmp "$LOAD_WORK/load/upload" "$LOAD_MOUNT/NAME" <"$WORK/load/uploaded"
    echo "$(wc -l <"$WORK/load/uploaded") acknowledged uploads are intact"
}
