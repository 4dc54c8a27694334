#!/usr/bin/env bash
# A cluster from setup and join returns to "ok" after all machines have lost power. Streams and uploads then continue while
# the first machine is off, and no acknowledged byte is lost.
# long/deployment_faults.sh is the full version.
# timely: the longest read while a machine is away
. "$(dirname "$0")/../deploy_lib.sh"
. "$ROOT/tests/e2e/deploy_load_lib.sh"

is_ok() {
    dp_status_is gamma '"\(.state) \(.tolerates.machines)"' "ok 1"
}

for name in alpha beta gamma; do dp_machine $name; done
sed -i 's/^OPTIONS=$/OPTIONS=-o cache=32M/' "$CASE_DIR/gamma/etc/mount.conf"
dp_setup alpha --no-mount >/dev/null
dp_join beta --no-mount >/dev/null
dp_join gamma >/dev/null
load_prepare gamma "$CASE_DIR/gamma/mnt" "$WORK" $((40 * MIB))

for name in alpha beta gamma; do dp_power_off $name; done
for name in gamma alpha beta; do default_timeouts dp_power_on $name; done
dp_await_mount gamma
await "$PATIENCE_S" is_ok

load_start 4
load_await_progress
dp_power_off alpha
load_await_progress
load_stop
load_report "alpha powered off"
timely at_most "longest read in ms" "$LONGEST_MS" 2000
dp_power_on alpha
await "$PATIENCE_S" is_ok
load_verify
