# shellcheck shell=bash
# Words for the cases about the settings of folders. Source it after lib.sh.

# control JSON: sends a command to the mount, and prints its response.
control() {
    python3 - "$MNT/.vstack/control" "$1" <<'PYTHON'
import os, sys
fd = os.open(sys.argv[1], os.O_RDWR)
os.write(fd, sys.argv[2].encode())
print(os.read(fd, 1 << 20).decode())
PYTHON
}

# settings_are WHEN LINE...: the path and the settings of each folder that has one.
settings_are() {
    equal "the settings $1" "$(control '{"command":"folders"}' |
        jq -r '.folders[] | [.path, .limit, .mirror, .disks, .trash | values] | join(" ")' | sort)" "$(printf '%s\n' "${@:2}")"
}
