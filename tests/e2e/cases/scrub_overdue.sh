#!/usr/bin/env bash
# A machine that is off at night is scrubbed by day. The result of a pass survives a restart, and ends with the next pass.
# A scrub that stays overdue is a problem, which its remedy ends.
. "$(dirname "$0")/../lib.sh"

by_day=(--scrub-window "$(date -d '+3 hours' +%H:%M)-$(date -d '+6 hours' +%H:%M)")
scrub_line_has() { reported vs status --mount "$MNT" | finds -E "^  scrub .*$1"; }

# age_scrubs DAYS DAYS_OF_USE: the last pass of each node was so long ago (docs/FORMAT.md, `scrub`).
age_scrubs() {
    python3 - "$@" "$DATA"/nodes/n*/scrub <<'END'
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
