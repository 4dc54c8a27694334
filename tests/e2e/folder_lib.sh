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

find_sum() {
    find "$1" -type f -printf '%s\n' | awk '{ sum += $1 } END { printf "%d\n", sum }'
}

# df_of PATH: its size, used and available bytes.
df_of() {
    df -B1 --output=size,used,avail "$1" | tail -1 | xargs
}

# usage_is_exact DIR...: these have a limit, so their usage is the mount's count, and no new walk.
usage_is_exact() {
    local dir
    for dir; do equal "the usage of $dir" "$(vs folder --json "$dir" | jq .used_bytes)" "$(find_sum "$dir")"; done
}
