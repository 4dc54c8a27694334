#!/usr/bin/env bash
# The SMART timer asks a hard disk only just after its I/O, asks no disk twice in an hour, and keeps the last response.
# tests/platforms/smart.sh runs it with the real smartctl.
. "$(dirname "$0")/../lib.sh"

export VSTACK_SMART_DIR=$WORK/out VSTACK_SYS_BLOCK=$WORK/block VSTACK_SMART_WATCH_S=1
mkdir "$WORK/bin"
for disk in sda:1 nvme0n1:0 loop0:0; do
    dir=$WORK/block/${disk%:*}
    mkdir -p "$dir/queue"
    echo "${disk#*:}" >"$dir/queue/rotational"
    echo 7 | tee "$dir/diskseq" >"$dir/dev"
    echo 1 0 0 0 1 >"$dir/stat"
done
install /dev/stdin "$WORK/bin/smartctl" <<SMARTCTL
#!/bin/bash
echo "\${*: -1}" >>"$WORK/asked"
printf '{\\n"status": %s\\n}\\n' "\$STATUS"
exit "\$STATUS"
SMARTCTL
# The hard disk does I/O while the timer watches it, if the case wants that.
install /dev/stdin "$WORK/bin/sleep" <<SLEEP
#!/bin/bash
[ -z "\$BUSY" ] || echo "\$RANDOM\$\$ 0 0 0 1" >"$WORK/block/sda/stat"
SLEEP
# asked STATUS [BUSY]: runs the timer's program, and prints the disks that it has asked.
asked() {
    : >"$WORK/asked"
    STATUS=$1 BUSY=${2:-} PATH=$WORK/bin:$PATH "$ROOT/packaging/smart.sh"
    sort "$WORK/asked" | xargs
}

equal "asked while the hard disk is idle" "$(asked 0)" /dev/nvme0n1
equal "asked while it is busy" "$(asked 8 busy)" /dev/sda
equal "asked again within the hour" "$(asked 0 busy)" ""
touch -d '61 minutes ago' "$WORK"/out/*.asked
equal "asked after the hour" "$(asked 2 busy)" "/dev/nvme0n1 /dev/sda"
equal "the failure after a request without a response" "$(jq .status "$WORK/out/sda-7.json")" 8
rm -r "$WORK/block/sda"
asked 0
absent "$WORK/out/sda-7.json"
