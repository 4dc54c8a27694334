#!/usr/bin/env bash
# A real object store for tests: Ceph with its S3 gateway on 127.0.0.1, everything in one folder.
#
#   tests/support/ceph.sh start DIR PORT    on an old DIR: with what it held; returns when it answers
#   tests/support/ceph.sh stop DIR          kill DIR: the same with kill -9
#
# It has the bucket `films` and the keys testkey / testsecret. Exit code 77: its packages are not installed.
# PORT .. PORT + 20 must be free. GATEWAY='rgw max concurrent requests = 4' is one more line for the gateway.
set -euo pipefail

PACKAGES="ceph-mon ceph-osd radosgw"
what=${1:-} dir=${2:-} port=${3:-0}
if [ -z "$dir" ] || { [ "$what" = start ] && [ "$port" -eq 0 ]; }; then
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2
    exit 2
fi
mkdir -p "$dir/run" "$dir/log"
dir=$(realpath "$dir")
export CEPH_CONF=$dir/ceph.conf

# running NAME: the process of that daemon, if it is one of this folder.
running() {
    local pid
    pid=$(cat "$dir/run/$1.pid" 2>/dev/null) && tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline" |
        grep -F -- "$CEPH_CONF" >/dev/null && echo "$pid"
}

end() { # end SIGNAL: first those that need the others
    local name pid
    for name in gateway osd mon; do
        pid=$(running $name) || continue
        kill "-$1" "$pid"
        for _ in $(seq 300); do
            running $name >/dev/null || continue 2
            sleep 0.1
        done
        echo "ceph.sh: $name does not end -> kill -9" >&2
        kill -KILL "$pid"
    done
}

write_conf() {
    cat >"$CEPH_CONF" <<CONF
[global]
fsid = $(cat /proc/sys/kernel/random/uuid)
mon initial members = a
mon host = [v2:127.0.0.1:$((port + 1))/0]
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms bind port min = $((port + 2))
ms bind port max = $((port + 20))
auth cluster required = none
auth service required = none
auth client required = none
# Without authentication the gateway hangs for minutes in any other mode.
ms mon client mode = crc
# After a kill everybody connects again in seconds.
ms initial backoff = 0.1
ms max backoff = 1
admin socket = $dir/run/\$name.asok
run dir = $dir/run
crash dir = $dir/log
log file = $dir/log/\$name.log
mon cluster log file = $dir/log/cluster.log
log to stderr = false
osd pool default size = 1
osd pool default min size = 1
osd pool default pg num = 4
osd pool default pgp num = 4
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
mon allow pool size one = true
[mon]
mon data = $dir/mon
pid file = $dir/run/mon.pid
paxos propose interval = 0.05
mon data avail crit = 1
mon data avail warn = 2
[osd]
osd data = $dir/osd
pid file = $dir/run/osd.pid
osd objectstore = bluestore
bluestore block size = ${OSD_SIZE:-8G}
bluestore cache autotune = false
bluestore cache size = 64M
osd crush initial weight = 1
[client.rgw.a]
pid file = $dir/run/gateway.pid
rgw data = $dir/gateway
rgw frontends = beast endpoint=127.0.0.1:$port tcp_nodelay=1
rgw thread pool size = 64
rgw run sync thread = false
rgw rados pool pg num min = 4
${GATEWAY:-}
CONF
}

answers() {
    curl -s -o /dev/null --max-time 5 "http://127.0.0.1:$port/"
}

case $what in
stop) end TERM ;;
kill) end KILL ;;
start)
    for program in ceph-mon ceph-osd radosgw radosgw-admin monmaptool curl; do
        command -v $program >/dev/null || {
            echo "$program is missing; as root: apt-get install --no-install-recommends $PACKAGES curl"
            exit 77
        }
    done
    new=
    [ -e "$dir/made" ] || new=1
    if [ "$new" ]; then
        write_conf
        mkdir -p "$dir/mon" "$dir/osd" "$dir/gateway"
        monmaptool --create --fsid "$(sed -n 's/^fsid = //p' "$CEPH_CONF")" \
            --addv a "[v2:127.0.0.1:$((port + 1))/0]" "$dir/monmap" >>"$dir/log/made"
        ceph-mon -i a --mkfs --monmap "$dir/monmap"
    fi
    ceph-mon -c "$CEPH_CONF" -i a # the path tells whose process it is
    if [ "$new" ]; then
        osd=$(cat /proc/sys/kernel/random/uuid)
        timeout 60 ceph osd new "$osd" 0 >>"$dir/log/made"
        ceph-osd -i 0 --mkfs --osd-uuid "$osd" >>"$dir/log/made" 2>&1
    fi
    ceph-osd -c "$CEPH_CONF" -i 0 >>"$dir/log/made" 2>&1
    [ -z "$new" ] || timeout 60 radosgw-admin -n client.rgw.a user create --uid=test --display-name=test \
        --access-key=testkey --secret=testsecret >>"$dir/log/made" 2>&1
    timeout 60 radosgw -c "$CEPH_CONF" -n client.rgw.a
    for _ in $(seq 600); do
        ! answers || break
        sleep 0.1
    done
    answers || { echo "ceph.sh: no answer on 127.0.0.1:$port; see $dir/log" >&2; exit 1; }
    curl -sf --aws-sigv4 aws:amz:us-east-1:s3 -u testkey:testsecret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
        -X PUT "http://127.0.0.1:$port/films"
    touch "$dir/made"
    ;;
*) exit 2 ;;
esac
