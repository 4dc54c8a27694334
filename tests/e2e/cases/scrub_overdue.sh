#!/usr/bin/env bash
# A machine that is off at night is scrubbed by day. The result of a pass survives a restart, and ends with the next pass.
# A scrub that stays overdue is a problem, which its remedy ends.
. "$(dirname "$0")/../cluster_lib.sh"

by_day=(--scrub-window "$(date -d '+3 hours' +%H:%M)-$(date -d '+6 hours' +%H:%M)")
scrub_line_has() { reported vs status --mount "$MNT" | finds -E "^  scrub .*$1"; }

# age_scrubs DAYS DAYS_OF_USE [NODE]: the last pass of each node, or of this one, was so long ago (docs/FORMAT.md, `scrub`).
age_scrubs() {
    # shellcheck disable=SC2086  # a pattern
    python3 - "$1" "$2" "$DATA"/nodes/${3:-n*}/scrub <<'END'
import struct, sys
for path in sys.argv[3:]:
    block = bytearray(open(path, 'rb').read())
    fields = list(struct.unpack_from('<12Q', block, 12))
    for index in 2, 3:
        fields[index] -= int(sys.argv[1]) * 86400 * 10**9
    fields[10] = int(sys.argv[2])
    struct.pack_into('<I12Q', block, 8, 0, *fields)
    crc = 0xffffffff
    for byte in block:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    struct.pack_into('<I', block, 8, crc ^ 0xffffffff)
    open(path, 'wb').write(block)
END
}

vs_mount "${by_day[@]}"
make_bytes "$MNT/video.bin" $((9 * MIB))
vs scrub --wait --mount "$MNT"
vs_umount

echo "== after months, the scrub runs outside its window"
age_scrubs 200 0
"$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n2" $((2 * MIB))
vs_mount "${by_day[@]}"
await "$PATIENCE_S" scrub_line_has '(second|minute)s? ago, damage was found on n2, and has been repaired'

echo "== the result is that of its pass"
vs_remount "${by_day[@]}"
scrub_line_has 'damage was found on n2'
vs_umount

echo "== months without power are no problem, but weeks of use are"
age_scrubs 200 0
vs_mount "${by_day[@]}" --scrub-rate 10
await "$PATIENCE_S" status_is '[.nodes[] | has("scrub_percent")] | all' true
scrub_line_has 'months ago, damage was found on n2'
lacks_problem scrub_overdue
vs_umount
age_scrubs 0 20
vs_mount "${by_day[@]}" --scrub-rate 10
await "$PATIENCE_S" status_is '.problems[] | select(.cause == "scrub_overdue") | "\(.state) \(.nodes | length)"' 'degraded 5'
scrub_as_advised() {
    local command
    problems_of scrub_overdue | finds -F -e '--scrub-rate, raise it'
    command=$(remedy_of scrub_overdue 'scrub --wait')
    vs_remount "${by_day[@]}"
    PATH=$(dirname "$VSTACKFS"):$PATH reported bash -c "${command%% --mount *} --mount '$MNT'"
}
cured_by scrub_overdue scrub_as_advised
vs_umount

echo "== in a cluster, the mount and the replicas report it"
DATA=$CASE_DIR/cluster
cl_up --metas 1 --nodes 3 "${by_day[@]}"
make_bytes "$MNT/video.bin" $((9 * MIB))
vs scrub --wait --mount "$MNT"
mapfile -d '' node_command <"/proc/$(node_pid n2)/cmdline"
cl_kill9 n2
age_scrubs 200 20 n2
setpriv --pdeathsig KILL "$VSTACK_NODE" "${node_command[@]:1}" --scrub-rate 10 >>"$WORK/n2.log" 2>&1 &
slow_node=$!
names_n2() { [ "$(problems_of scrub_overdue | jq -c 'map([.state, .nodes])')" = '[["degraded",["n2"]]]' ]; }
await "$PATIENCE_S" names_n2
STATUS_OF=$DATA/cluster.json await "$PATIENCE_S" names_n2
command=$(remedy_of scrub_overdue 'scrub --wait n2')
kill "$slow_node"
wait "$slow_node"
cl_up "${by_day[@]}"
await "$PATIENCE_S" node_is n2 up
PATH=$(dirname "$VSTACKFS"):$PATH bash -c "${command%% --mount *} --mount '$MNT'"
await "$PATIENCE_S" lacks_problem scrub_overdue
STATUS_OF=$DATA/cluster.json await "$PATIENCE_S" lacks_problem scrub_overdue
