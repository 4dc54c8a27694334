# shellcheck shell=bash
# Loop devices with SMART data that the case writes. Source it after lib.sh.
#
#   smart_disk DIR                      mounts a small disk there, which is healthy
#   smart_report DIR REALLOCATED PASSED its next report; the serial number is SN-<name of DIR>
. "$(dirname "${BASH_SOURCE[0]}")/small_disk_lib.sh"

export VSTACK_SMART_DIR=$CASE_DIR/smart
mkdir "$VSTACK_SMART_DIR"

smart_device() {
    basename "$(findmnt -n -o SOURCE "$1")"
}

smart_report() {
    local device sequence
    device=$(smart_device "$1")
    sequence=$(cat "/sys/block/$device/diskseq" 2>/dev/null || echo 0)
    jq -n --arg serial "SN-${1##*/}" --arg count "$2" --argjson passed "$3" '{model_name: "Test 1G", serial_number: $serial,
        rotation_rate: 5400, temperature: {current: 35}, smart_status: {passed: $passed},
        ata_smart_attributes: {table: [{id: 5, raw: {string: $count}}]}}' >"$WORK/report"
    mv "$WORK/report" "$VSTACK_SMART_DIR/$device-$sequence.json"
}

smart_disk() {
    small_disk "$1" 1G
    setfattr -n user.vstack.disk -v ssd "$1"
    smart_report "$1" 2 true
}
