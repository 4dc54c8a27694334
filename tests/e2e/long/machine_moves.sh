#!/usr/bin/env bash
# Machines that work are moved: the only machine changes its IP address; later all three do at once. Then one is replaced
# while it runs, and becomes a client; and a replica is recreated on its own machine.
# limit: 1800
# alone: it depends on the default timeouts
. "$(dirname "$0")/../deploy_lib.sh"

MOUNT=$CASE_DIR/alpha/mnt
on() { # NAME ARGUMENT...
    dp_on "$1" vstackfs "${@:2}" >>"$WORK/said"
}
replicas_are() { # NAME TEXT
    default_timeouts dp_status_is "$1" '"\(.state) \([.metas[] | "\(.id)=\(.url[8:-5])"] | sort | join(" "))"' "$2"
}
remount() {
    dp_on alpha systemctl restart vstackfs
    dp_await_mount alpha
    same "$WORK/video" "$MOUNT/video"
}
join() { # NAME NUMBER
    dp_machine "$1"
    dp_invite "$1"
    dp_on "$1" vstackfs join - --address "$LAN.$2" --disk "$CASE_DIR/$1/disk1" --disk "$CASE_DIR/$1/disk2" --no-mount <"$WORK/$1.invitation"
}

make_bytes "$WORK/video" 300000
dp_machine alpha
default_timeouts dp_on alpha vstackfs setup --name alpha --address $LAN.1 --disk "$CASE_DIR/alpha/disk1" --disk "$CASE_DIR/alpha/disk2"
cp "$WORK/video" "$MOUNT/video"

dp_set_address alpha 11
on alpha machine address alpha $LAN.11
await "$PATIENCE_S" replicas_are alpha "ok 1=$LAN.11"
remount

default_timeouts join beta 2
default_timeouts join gamma 3
await "$PATIENCE_S" replicas_are alpha "ok 1=$LAN.11 2=$LAN.2 3=$LAN.3"

# ---- the network is renumbered ----
dp_set_address alpha 21
dp_set_address beta 22
dp_set_address gamma 23
for name in alpha beta gamma; do
    default_timeouts on $name machine address alpha $LAN.21 beta $LAN.22 gamma $LAN.23 --force
done
for name in alpha beta gamma; do await "$PATIENCE_S" replicas_are $name "ok 1=$LAN.21 2=$LAN.22 3=$LAN.23"; done
remount

# ---- a running machine is replaced ----
default_timeouts join epsilon 4
dp_refused 'has not been emptied' dp_on alpha vstackfs machine remove gamma
await "$PATIENCE_S" on beta machine drain gamma
await "$PATIENCE_S" dp_status_is alpha '[.nodes[] | select(.state == "draining")] | length' 2
on beta machine use gamma
await "$PATIENCE_S" dp_status_is alpha '[.nodes[] | select(.state == "draining")] | length' 0
await "$PATIENCE_S" on beta machine replace gamma epsilon
await "$PATIENCE_S" on beta machine remove gamma
await "$PATIENCE_S" replicas_are alpha "ok 1=$LAN.21 2=$LAN.22 4=$LAN.4"
await "$PATIENCE_S" test ! -e "$CASE_DIR/gamma/etc/tls/ca.key"
equal "settings of daemons on gamma" "$(find "$CASE_DIR/gamma/etc" -name 'node-*.conf' -o -name 'meta-*.conf')" ""

on gamma machine move-replica beta beta
await "$PATIENCE_S" replicas_are gamma "ok 1=$LAN.21 4=$LAN.4 5=$LAN.22"
remount
