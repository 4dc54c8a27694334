#!/bin/bash
# Runs in the machine of tests/platforms/smart.sh. Prints "all is well" last.
set -eu
ln -s /proc/self/fd /dev/fd
mount -t sysfs sys /sys
modprobe -d /run/kernel -a fuse ahci sd_mod nvme crc32c_generic ext4

disks=()
for name in ata good bad; do
    until device=$(blkid -c /dev/null -l -o device -t LABEL=$name); do sleep 1; done
    mkdir /mnt/$name
    mount "$device" /mnt/$name
    mkdir /mnt/$name/node
    disks+=(--disk "/mnt/$name/node")
done
mkdir /mnt/videos
"$VSTACKFS" --data /tmp/data "${disks[@]}" /mnt/videos

# nodes_match JQ_CONDITION: waits until it holds.
nodes_match() {
    for _ in $(seq "$PATIENCE_S"); do
        "$VSTACKFS" nodes --json --mount /mnt/videos >/tmp/nodes
        ! gojq -e "$1" /tmp/nodes >/dev/null || return 0
        sleep 1
    done
    cat /tmp/nodes
    return 1
}

nodes_match '.state == "ok" and [.nodes[].serial] == ["ATA1", "GOOD1", "BAD1"]'
sh "$WORK/smart.sh" &
while kill -0 $! 2>/dev/null; do dd if=/dev/sda of=/dev/null bs=4k count=1 iflag=direct status=none && sleep 1; done
nodes_match '.cause == "disk_failing" and all(.nodes[]; .temperature_c > 0) and [.nodes[].smart_failed] == [null, null, true]'
echo "-- vstackfs nodes"
"$VSTACKFS" nodes --mount /mnt/videos
"$VSTACKFS" umount /mnt/videos
echo "all is well"
