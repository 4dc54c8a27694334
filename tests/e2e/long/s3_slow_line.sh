#!/usr/bin/env bash
# A bucket behind the line of a home: a film takes minutes to copy in and out, nobody gets an error, and hardly a byte is
# sent twice. LINE_MBIT: the speed of that line; SHAPE=cluster: a storage node has the bucket.
# limit: 1800
[ -n "${VS_OWN_NETWORK:-}" ] || [ "$(id -u)" -ne 0 ] || VS_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
. "$(dirname "$0")/../cluster_lib.sh"
default_timeouts
. "$(dirname "$0")/../s3_lib.sh"

LINE_MBIT=${LINE_MBIT:-2}
BYTES=$((18 * CHUNK))
need_root "it slows down a network of its own"
ip link set lo up mtu 1500
S3_ENDPOINT='' s3_start

# Each direction is a queue of its own; other ports keep their speed.
tc qdisc add dev lo root handle 1: htb || skip "this kernel cannot slow down a port"
for way in 1:dport 2:sport; do
    tc class add dev lo parent 1: classid "1:${way%:*}" htb rate "${LINE_MBIT}mbit" quantum 1500
    tc qdisc add dev lo parent "1:${way%:*}" pfifo limit 10000 # TCP would take a drop on its own machine for no congestion
    tc filter add dev lo parent 1: protocol ip u32 match ip "${way#*:}" "$S3_PORT" 0xffff flowid "1:${way%:*}"
done

# sent_once WAY: the headers of TCP add a twentieth.
sent_once() {
    at_most "bytes on the line" "$(tc -s class show dev lo classid "1:$1" | awk '$1 == "Sent" { print $2 }')" $((BYTES * 11 / 10))
}

make_bytes "$WORK/film" $BYTES
if [ "${SHAPE:-}" = cluster ]; then # a film has a copy on the disk and one in the bucket
    cl_up --metas 1 --nodes 1
    vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --cluster "$DATA/cluster.json"
    await "$PATIENCE_S" cl_states_are "up up"
else
    s3_mount
fi
began=$SECONDS
cp "$WORK/film" "$MNT/film"
echo "copied in after $((SECONDS - began)) s"
sent_once 1
if [ "${SHAPE:-}" = cluster ]; then
    cl_kill9 n1
    cl_remount
else
    vs_remount
fi
began=$SECONDS
same "$WORK/film" "$MNT/film"
echo "read after $((SECONDS - began)) s"
sent_once 2
