#!/usr/bin/env bash
# doctor reports the units of a machine that are disabled or stopped, as after the package was removed and installed again.
. "$(dirname "$0")/../deploy_lib.sh"

finding() { # FIELD
    reported dp_on alpha vstackfs doctor --json "$CASE_DIR/alpha/data" | jq -r ".findings[] | select(.check == \"units\") | .$1"
}

dp_machine alpha
dp_setup alpha
equal "units after setup" "$(finding ok)" true

dp_on alpha systemctl stop vstack-node@n2
equal "remedy for a stopped node" "$(finding mend)" "sudo systemctl enable --now vstack-node@n2"

units=(vstack-meta@1 vstack-node@n1 vstack-node@n2 vstack-agent vstackfs)
for n in 4 3 2 1 0; do dp_on alpha systemctl disable --now "${units[n]}"; done
equal "remedy for all units" "$(finding mend)" "sudo systemctl enable --now ${units[*]}"
for unit in "${units[@]}"; do dp_on alpha systemctl enable --now "$unit"; done
dp_await_mount alpha
equal "units after the remedy" "$(finding ok)" true
