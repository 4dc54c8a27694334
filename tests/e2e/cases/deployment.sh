#!/usr/bin/env bash
# docs/DEPLOYMENT.md as printed, with the installed package under systemd: three machines and a client. The daemons run
# without privileges, on the documented ports. After a power cut the machines boot in reverse order, get their addresses
# late, and the cluster returns to "ok". It is then recovered from the loss of the first machine and all replicas.
# The output is the transcript of the setup.
# limit: 1800
. "$(dirname "$0")/../deploy_systemd_lib.sh"

make_bytes "$WORK/video" $((CHUNK + 1000))
for name in alpha beta gamma delta; do dp_machine $name; done

# A disk that should be mounted, and is not. Its unit would never start.
printf '[Mount]\nWhat=/dev/missing\nWhere=/srv/disk3\n' >"$CASE_DIR/alpha/root/etc/systemd/system/srv-disk3.mount"
dp_refused "belongs on /srv/disk3 is not mounted" dp_setup alpha --disk /srv/disk3

dp_typed alpha "## Set up the first machine"
dp_on alpha cp /case/video /mnt/videos/video
dp_on alpha cp /case/video /mnt/videos/second
dp_typed beta "## Add a machine"
dp_typed gamma "### The third machine"
dp_typed delta "## Add a client"
dp_typed delta "## Check the cluster"
at_most "commands of the setup" "$(sed '/^## Check the cluster/,$d' "$WORK/DEPLOYMENT.md" | grep '^\$ ' | grep -o vstackfs | wc -l)" 8
dp_on delta cmp /case/video /mnt/videos/video
await "$PATIENCE_S" dp_status_is delta .tolerates.machines 1

# ---- privileges and ports ----
for unit in vstack-meta@2 vstack-node@n3; do
    pid=$(dp_on beta systemctl show -P MainPID $unit)
    equal "user of $unit" "$(dp_on beta stat -c %U "/proc/$pid/task")" vstack
    dp_on beta grep -q '^CapEff:.0*$' "/proc/$pid/status"
done
equal "owner of the library" "$(dp_on delta stat -c %u /mnt/videos /mnt/videos/inbox | xargs)" "0 0"
equal "readable keys" "$(dp_on beta find /etc/vstack -name '*.key' -perm /077)" ""
equal "ports of beta" "$(dp_on beta ss -Hltn | awk '{ print $4 }' | sort | xargs)" "0.0.0.0:7001 0.0.0.0:7002 0.0.0.0:7100"
equal "ports of the client" "$(dp_on delta ss -Hltn)" ""

# ---- a power cut ----
for name in alpha beta gamma delta; do
    dp_power_off $name
    ip -n $name address flush dev eth0
done
for name in delta gamma beta alpha; do dp_power_on $name; done
await "$PATIENCE_S" dp_on alpha systemctl -q is-active vstack-node@n1
refute dp_on delta test -d /mnt/videos/inbox
number=4
for name in delta gamma beta alpha; do dp_set_address $name $((number--)); done
for name in alpha beta gamma delta; do dp_await_mount $name; done
dp_typed delta "## Check the cluster" >/dev/null
dp_on delta cmp /case/video /mnt/videos/video

# ---- the package is removed, and installed again ----
dp_on beta dpkg --force-depends -r vstack >"$CASE_DIR/dpkg.log" 2>&1
equal "ports without the package" "$(dp_on beta ss -Hltn)" ""
dp_on beta dpkg --force-depends -i /case/vstack.deb >"$CASE_DIR/dpkg.log" 2>&1
for unit in vstack-agent vstack-meta@2 vstack-node@n3 vstack-node@n4 vstackfs; do
    dp_on beta systemctl -q is-enabled $unit
    await "$PATIENCE_S" dp_on beta systemctl -q is-active $unit
done

# ---- the first machine is gone, and the others have lost the disk of their metadata ----
snapshot_is_current() {
    [ "$(reported dp_on "$1" vstackfs status --json | jq .metadata_copy_lag_ms)" = 0 ]
}
for name in alpha beta gamma delta; do await "$PATIENCE_S" snapshot_is_current $name; done
await "$PATIENCE_S" dp_status_is delta .tolerates.machines 1
for name in alpha beta gamma delta; do dp_power_off $name; done
rm -r "$CASE_DIR"/{beta,gamma}/root/var/lib/vstack/*
for name in beta gamma delta; do
    ip -n $name neighbour flush all
    dp_power_on $name
done
for node in beta/3 beta/4 gamma/5 gamma/6; do dp_on "${node%/*}" systemctl start "vstack-node@n${node#*/}"; done
sed -i 's/^\$ vstackfs recover /&--yes /' "$WORK/DEPLOYMENT.md" # The test has no terminal.
dp_typed beta "## Recover from the loss of the metadata"
for name in beta gamma delta; do
    dp_await_mount $name
    dp_on $name cmp /case/video /mnt/videos/video
done
dp_on delta mkdir /mnt/videos/later

dp_power_on alpha # with its old replica
await "$PATIENCE_S" dp_on alpha test -d /mnt/videos/later
await "$PATIENCE_S" dp_status_is delta '[.metas[] | select(.state == "up") | .id | tostring] | sort | join(" ")' "4 5 6"
refute dp_on alpha systemctl -q is-active vstack-meta@1
dp_on alpha cmp /case/video /mnt/videos/video
