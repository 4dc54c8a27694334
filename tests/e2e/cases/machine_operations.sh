#!/usr/bin/env bash
# "Operate the cluster" of docs/DEPLOYMENT.md as printed, from a machine without a mount, while streams and uploads run:
# a disk is replaced and one added, a machine reboots, one is replaced, and one changes its address.
# long/deployment_faults.sh replaces the disk and the machine under systemd, with more load.
. "$(dirname "$0")/../deploy_lib.sh"
. "$ROOT/tests/e2e/deploy_load_lib.sh"

typed() { # MACHINE HEADING
    dp_on "$1" env DOC_CONSOLE_PROMPT="root@$1#" python3 "$ROOT/tests/e2e/doc_console.py" "$ROOT/docs/DEPLOYMENT.md" "$2"
}
# The ids of the nodes that are up and of the replicas.
members() {
    dp_status alpha '"\(.state) \([.metas[].id] | sort | join(",")) \([.nodes[] | select(.state == "up").id] | sort | join(","))"'
}
members_are() {
    [ "$(members)" = "$1" ]
}
node_is_down() {
    dp_status_is alpha ".nodes[] | select(.id == \"$1\").state" down
}
is_rebuilt() {
    [ "$(reported dp_on alpha vstackfs status --json --mount "$LOAD_MOUNT" | jq -c '[.state, .chunks_degraded]')" = '["ok",0]' ]
}
# Its ports then refuse connections. A command that is as patient as in these tests would wait long for a silent machine.
crash() {
    dp_on "$1" systemctl kill-all
}
refused() { # TEXT ARGUMENT...
    dp_refused "$1" dp_on beta vstackfs "${@:2}"
}

mount -t tmpfs srv /srv
mkdir /srv/{disk3,disk4,full}
touch /srv/full/video.mkv
for name in alpha beta gamma; do dp_machine $name; done
default_timeouts dp_setup alpha
default_timeouts dp_join beta --no-mount
default_timeouts dp_join gamma --no-mount
load_prepare alpha "$CASE_DIR/alpha/mnt" "$WORK" $((CHUNK + 1000))
await "$PATIENCE_S" members_are "ok 1,2,3 n1,n2,n3,n4,n5,n6"

# ---- what is refused changes nothing ----
refused 'not empty' node add gamma:/srv/full
refused 'no machine named' node add omega:/srv/disk3
refused 'is the directory of node n5' node add "gamma:$CASE_DIR/gamma/disk1"
refused 'drain it first' node remove n5
refused 'no other running machine can take it' machine remove gamma
refused 'add a machine or disks first' machine drain gamma
refused 'does not respond at' machine address gamma 127.0.0.1
refused 'would have the same address' machine address gamma alpha
await "$PATIENCE_S" members_are "ok 1,2,3 n1,n2,n3,n4,n5,n6"
equal "listed disks" "$(dp_on beta vstackfs machine list | grep -c '^  n')" 6

# ---- disks ----
load_start 2
dp_on beta systemctl stop vstack-node@n3
rm -r "$CASE_DIR/beta/disk1"
await "$PATIENCE_S" node_is_down n3
dp_refused 'not empty' dp_on gamma vstackfs node replace n3 beta:/srv/full
node_is_down n3
typed gamma "### Add or replace a disk"
await "$PATIENCE_S" members_are "ok 1,2,3 n1,n2,n4,n5,n6,n7,n8"
await "$PATIENCE_S" is_rebuilt
load_await_progress
load_report "a disk replaced"

# ---- a reboot ----
await "$PATIENCE_S" typed gamma "### Reboot a machine"
crash beta
await "$PATIENCE_S" dp_status_is alpha .cause maintenance
dp_power_on beta
await "$PATIENCE_S" dp_status_is alpha '"\(.state) \(.maintenance)"' "ok null"

# ---- a machine ----
await "$PATIENCE_S" is_rebuilt
crash gamma
dp_machine epsilon
default_timeouts dp_join epsilon --no-mount
for id in n5 n6 n8; do await "$PATIENCE_S" node_is_down $id; done
await "$PATIENCE_S" dp_status_is alpha '[.nodes[] | select(.state == "up")] | length' 6
equal "the advice" "$(reported dp_on alpha vstackfs status | grep -o 'vstackfs machine replace.*')" 'vstackfs machine replace gamma NEW'
typed beta "### Replace a machine"
await "$PATIENCE_S" members_are "ok 1,2,4 n1,n10,n2,n4,n7,n9"
await "$PATIENCE_S" is_rebuilt
load_await_progress
load_report "a machine replaced"

# ---- an address: the old name no longer resolves ----
load_stop
dp_set_address beta 20
hosts=$(sed 's/ beta$/ beta.lan/' "$CASE_DIR/hosts")
echo "$hosts" 1<>"$CASE_DIR/hosts"
typed epsilon "### Change an address"
await "$PATIENCE_S" members_are "ok 1,2,4 n1,n10,n2,n4,n7,n9"
await "$PATIENCE_S" is_rebuilt
load_verify

# Where nothing is mounted, commands use the machine's cluster.json.
dp_on alpha systemctl stop vstackfs
dp_on beta vstackfs nodes | finds beta.lan:7002
