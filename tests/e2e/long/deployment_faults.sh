#!/usr/bin/env bash
# Three machines and a client under systemd, with streams and uploads running on the client. Each machine is powered off in
# turn, and cut off in turn; a disk is replaced, then a machine; all machines lose power and boot in random order. No
# acknowledged byte is lost, no stream stalls while one machine is away, and the cluster returns to "ok" without a command.
# Variables: STREAMS (20), VIDEO_MIB (256), AWAY_S (15), STALL_MS (2000). cases/setup_faults.sh is the small version.
# timely: the longest read, and that no upload fails while a machine is away
# limit: 3600
# alone: a stalled read fails it
. "$(dirname "$0")/../deploy_systemd_lib.sh"
. "$ROOT/tests/e2e/deploy_load_lib.sh"

is_ok() {
    dp_status_is delta '"\(.state) \(.tolerates.machines) \([.nodes[], .metas[] | select(.state == "up")] | length)"' "ok 1 9"
}
# phase TITLE: wait for "ok", and report the streams and uploads since the last phase.
phase() {
    await $((5 * PATIENCE_S)) is_ok
    load_report "$1"
    timely at_most "$1: longest read in ms" "$LONGEST_MS" "${STALL_MS:-2000}"
    timely equal "$1: failed uploads" "$(cat "$WORK/load/failed")" ""
}
away() { # NAME COMMAND
    "$2" "$1"
    await "$PATIENCE_S" dp_status_is delta '[.nodes[] | select(.state == "down")] | length' 2
    sleep "${AWAY_S:-15}"
    load_await_progress
}

for name in alpha beta gamma delta; do dp_machine $name; done
dp_on delta sed -i 's/^OPTIONS=$/OPTIONS=-o cache=128M/' /etc/vstack/mount.conf
dp_setup alpha --no-mount
dp_join beta --no-mount
dp_join gamma --no-mount
dp_invite client/delta
dp_on delta vstackfs join /case/delta.invitation
load_prepare delta /mnt/videos /case $((${VIDEO_MIB:-256} * MIB))
default_timeouts # from the next boot on
for name in alpha beta gamma delta; do dp_power_off $name; done
for name in alpha beta gamma delta; do dp_power_on $name; done
dp_await_mount delta
await "$PATIENCE_S" is_ok
load_start "${STREAMS:-20}"
load_await_progress
phase "start"

for name in alpha beta gamma; do
    away $name dp_power_off
    dp_power_on $name
    phase "$name powered off"
done
for name in alpha beta gamma; do
    away $name dp_cut
    dp_reconnect $name
    phase "$name cut off"
done

dp_on beta sh -c 'systemctl kill --signal=KILL vstack-node@n3; rm -rf /srv/disk1'
await "$PATIENCE_S" dp_status_is delta '.nodes[] | select(.id == "n3") | .state' down
dp_on alpha vstackfs node replace n3 beta:/srv/disk3
phase "a disk replaced"

dp_power_off gamma
dp_machine epsilon
dp_join epsilon --no-mount
# A machine that still counts as up would only be drained.
is_gamma_down() { dp_on alpha vstackfs machine list | finds '^gamma .* down'; }
await "$PATIENCE_S" is_gamma_down
dp_on alpha vstackfs machine replace gamma epsilon
phase "a machine replaced"

# Reads and uploads fail from here on; what was acknowledged must survive.
for name in alpha beta epsilon delta; do dp_power_off $name; done
load_stop
for name in $(shuf -e alpha beta epsilon delta); do
    echo "booting $name"
    dp_power_on "$name"
done
dp_await_mount delta
await $((5 * PATIENCE_S)) is_ok
load_verify
dp_on delta vstackfs status
