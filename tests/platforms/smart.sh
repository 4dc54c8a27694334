#!/usr/bin/env bash
# The real smartctl on QEMU's ATA and NVMe disks. The second NVMe disk reports that its reliability is degraded.
. "$(dirname "$0")/qemu_lib.sh"

command -v smartctl >/dev/null || fail "smartctl is missing: apt-get install smartmontools"
for name in ata good bad; do
    truncate -s 1G "$CASE_DIR/$name"
    mkfs.ext4 -q -L $name "$CASE_DIR/$name"
    QEMU_OPTIONS+=(-drive "if=none,format=raw,cache=unsafe,id=$name,file=$CASE_DIR/$name")
done
QEMU_OPTIONS+=(-device "ahci,id=ahci" -device "ide-hd,drive=ata,bus=ahci.0,serial=ATA1,rotation_rate=5400"
    -device "nvme,drive=good,serial=GOOD1" -device "nvme,drive=bad,serial=BAD1,smart_critical_warning=4")
cp "$ROOT/packaging/smart.sh" "$WORK"
machine_run smart_machine.sh
grep -a -A 20 -e '^-- ' "$WORK/console"
echo "smart: passed"
