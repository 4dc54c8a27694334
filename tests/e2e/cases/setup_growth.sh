#!/usr/bin/env bash
# An encrypted, embedded library becomes a cluster in place, and grows to three machines with three replicas. Its video is
# then readable without the first machine, and another machine can invite a client.
. "$(dirname "$0")/../deploy_lib.sh"

A=$CASE_DIR/alpha
convert() {
    dp_on alpha vstackfs setup --name alpha --address alpha "$@"
}

for name in alpha beta gamma delta; do dp_machine $name; done
(umask 077 && echo "the right key" >"$WORK/key" && echo "another key" >"$WORK/wrong")
make_bytes "$WORK/video" $((CHUNK + 1000))
DATA=$A/data MNT=$A/mnt
mkdir "$MNT"
vs_mount --encrypt --key-file "$WORK/key" --disk "$A/disk1" --disk "$A/disk2"
cp "$WORK/video" "$MNT/video"
sed -i "s|^OPTIONS=.*|OPTIONS=--disk $A/disk1 -o taken=replace,disk=$A/disk2,noatime|" "$A/etc/mount.conf"

# ---- a refusal leaves the library as it is ----
dp_refused "unmount it first" convert --key-file "$WORK/key"
vs_umount
dp_refused "give --key-file" convert
dp_refused "read at every boot" convert --key-file <(cat "$WORK/key")
dp_refused "does not unlock the library" convert --key-file "$WORK/wrong"
mv "$A/disk2" "$A/away"
dp_refused "node n2 is not at" convert --key-file "$WORK/key"
mv "$A/away" "$A/disk2"
absent "$A/etc/machine.json"

# ---- so does everything that would keep a unit from starting; the library is mounted again ----
sed -i "s|^OPTIONS=|&--key-file $WORK/key |" "$A/etc/mount.conf"
dp_on alpha systemctl start vstackfs
refused_and_mounted() {
    dp_refused "$1" convert "${@:2}"
    absent "$DATA/cluster.json"
    same "$WORK/video" "$MNT/video"
}
mount -t tmpfs -o ro none "$A/disk3"
refused_and_mounted "read-only file system" --disk "$A/disk3"
umount "$A/disk3"
refused_and_mounted "mounting would hide its files" "$WORK"
touch "$A/etc/node-n2.conf"
refused_and_mounted "needs that name"
rm "$A/etc/node-n2.conf"
nsenter --net=/run/netns/alpha python3 -c 'import signal, socket; s = socket.create_server(("", 7002)); signal.pause()' &
port_is_taken() {
    dp_on alpha ss -Hltn | finds :7002
}
await "$PATIENCE_S" port_is_taken
refused_and_mounted "TCP port 7002"
kill $!
wait $! || :
absent "$A/etc/machine.json"
absent "$DATA/cluster.json"

# ---- if a node fails after the conversion, the library is still mounted ----
DP_BROKEN_UNIT=vstack-node@n1 dp_refused vstack-node@n1 convert
exists "$DATA/cluster.json"
same "$WORK/video" "$MNT/video"
dp_power_off alpha
dp_power_on alpha

# ---- one machine ----
convert --key-file "$WORK/key" | finds "1 machine, 2 disks and 1 metadata replica"
same "$WORK/video" "$MNT/video"
finds -- "--taken replace -o noatime" <"$A/etc/mount.conf"
refute finds "disk[12]" <"$A/etc/mount.conf"
vs_refused "directory of a cluster" --key-file "$WORK/key" --data "$DATA" "$CASE_DIR/mnt"

# ---- three machines ----
dp_refused "give --key-file" dp_join beta
dp_join beta --key-file "$WORK/key" | finds "2 machines, 4 disks and 1 metadata replica"
dp_on alpha systemctl stop vstack-agent # so that the new replicas first meet one that is still alone
dp_join gamma --no-mount >"$WORK/joined" &
await "$PATIENCE_S" grep -q "does not vote yet" "$CASE_DIR/gamma/units/vstack-meta@3.log"
absent "$A/units/vstack-meta@1.failed"
dp_on alpha systemctl start vstack-agent
wait $!
finds "3 machines, 6 disks and 3 metadata replicas" <"$WORK/joined"
await "$PATIENCE_S" dp_status_is gamma '[.metas[] | select(.state == "up")] | length' 3
await "$PATIENCE_S" status_is '.metas | length' 3
same "$WORK/video" "$MNT/video"
await "$PATIENCE_S" dp_status_is gamma '.tolerates.machines' 1

# ---- without the first ----
dp_on alpha systemctl kill-all
dp_on gamma vstackfs invite client/delta >"$WORK/delta.invitation"
dp_on delta vstackfs join "$WORK/delta.invitation" --key-file "$WORK/key" | finds "as a client"
same "$WORK/video" "$CASE_DIR/delta/mnt/video"
absent "$CASE_DIR/delta/etc/tls/ca.key"
