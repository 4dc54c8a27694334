#!/usr/bin/env bash
# dist_guest.sh FUNCTION ADDRESS VERSION: what tests/platforms/dist.sh does in a new Debian root.
set -euo pipefail
address=$2 version=$3
export DEBIAN_FRONTEND=noninteractive
cd /root

# The manual's commands up to the installation.
add_repository() {
    # shellcheck disable=SC2016  # the manual's code fence
    sed -n '/^## From the apt repository/,/^apt install/p' INSTALLING.md | sed '1,/^```/d; $d' |
        sed "s|^REPOSITORY=.*|REPOSITORY=$address/apt|" | bash -e
}

check_version() {
    [ "$(vstackfs --version)" = "vstackfs $version" ]
}

store_file() {
    mkdir videos
    head -c 9M /dev/urandom >original
    vstackfs --data data videos
    cp original videos/file
    vstackfs umount videos
}

check_file() {
    vstackfs --data data videos
    cmp original videos/file
    vstackfs fsck --verify videos
    vstackfs umount videos
}

install_new() {
    add_repository
    apt-get install -y --no-install-recommends vstack
    check_version
    store_file
    check_file

    sed -i 's|/apt |/forged |' /etc/apt/sources.list.d/vstack.list
    if apt-get update >forged.log 2>&1; then return 1; fi
    grep -q 'Hash Sum mismatch' forged.log
}

upgrade_old() {
    add_repository
    apt-get install -y --no-install-recommends "vstack=$(apt-cache madison vstack | awk 'END { print $3 }')"
    if check_version; then return 1; fi
    store_file
    apt-get upgrade -y --with-new-pkgs --no-install-recommends
    check_version
    check_file
}

"$1"
echo "has passed: $1"
