#!/usr/bin/env bash
# `setup` for a cluster, `join`, `node add` and `node replace` take blank disks, also when they are repeated.
. "$(dirname "$0")/../deploy_lib.sh"
. "$ROOT/tests/e2e/disks_lib.sh"
eval "stop_machines() $(declare -f at_exit | tail -n +2)"
at_exit() { stop_machines; detach_disks; }
dp_machine alpha
dp_machine beta
private_system
for name in a b c d e; do new_disk $name; done

setup=(vstackfs setup --name alpha --address alpha --disk "$DISKS/a" --disk "$CASE_DIR/alpha/disk1" --disk "$DISKS/b")
dp_refused 'add --yes' dp_on alpha "${setup[@]}"
dp_refused 'no --dry-run' dp_on alpha "${setup[@]}" --yes --dry-run
refute grep UUID /etc/fstab
dp_on alpha "${setup[@]}" --yes
dp_on alpha "${setup[@]}" | finds '3 disks'
dp_on alpha vstackfs setup | finds '3 disks'

dp_invite beta
for _ in 1 2; do
    dp_on beta vstackfs join - --address beta --disk "$DISKS/c" --no-mount --yes <"$WORK/beta.invitation" | finds '4 disks'
done
cluster=(--cluster "$(dp_config beta)/cluster.json")
dp_on beta vstackfs node add "$DISKS/d" --yes "${cluster[@]}" | finds 'n5 is a new node in /mnt/disk4'
make_bytes "$WORK/video" $((CHUNK + 1))
cp "$WORK/video" "$CASE_DIR/alpha/mnt/video"

dp_on beta systemctl stop vstack-node@n5
await "$PATIENCE_S" dp_status_is beta '.nodes[] | select(.id == "n5") | .state' down
dp_on beta vstackfs node replace n5 "$DISKS/e" --yes "${cluster[@]}" | finds 'n5 is now n6 in /mnt/disk5'
equal "lines in fstab" "$(grep -c ^UUID /etc/fstab)" 5
same "$WORK/video" "$CASE_DIR/alpha/mnt/video"
