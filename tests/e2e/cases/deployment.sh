#!/usr/bin/env bash
# docs/DEPLOYMENT.md as printed, with the installed package under systemd: three machines and a client. The daemons run
# without privileges, on the documented ports. After a power cut the machines boot in reverse order, get their addresses
# late, and the cluster returns to "ok". The output is the transcript of the setup.
# limit: 1800
. "$(dirname "$0")/../deploy_systemd_lib.sh"

make_bytes "$WORK/video" $((CHUNK + 1000))
for name in alpha beta gamma delta; do dp_machine $name; done

dp_typed alpha "## Set up the first machine"
dp_on alpha cp /case/video /mnt/videos/video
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
