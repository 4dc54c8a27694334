# shellcheck shell=bash
# Debian trees for the tests on other platforms. They are cached in ${XDG_CACHE_HOME:-~/.cache}/vstack-platforms.

# shellcheck disable=SC2034  # for the scripts that source this file
cache=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-platforms

die() { echo "test-platforms: $*" >&2; exit 2; }

mirror() {
    # shellcheck disable=SC2016  # the format is apt's own
    apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p
}

# create_tree SUITE ROOT: from the mirror that this machine's apt uses, or from MIRROR.
create_tree() {
    local suite=$1 root=$2 mirror=${MIRROR:-$(mirror)}
    command -v debootstrap >/dev/null || die "debootstrap is missing: apt-get install debootstrap"
    [ -n "$mirror" ] || die "apt knows no Debian mirror: run apt-get update, or set MIRROR"
    echo "test-platforms: creating $root (log: $root.log)"
    rm -rf --one-file-system "$root"
    mkdir -p "$root/etc/dpkg/dpkg.cfg.d" "$root/etc/apt/apt.conf.d"
    printf '%s\n' force-unsafe-io 'path-exclude=/usr/share/doc/*' \
        'path-exclude=/usr/share/locale/*' >"$root/etc/dpkg/dpkg.cfg.d/tests"
    unshare --mount --pid --fork --kill-child \
        debootstrap --variant=minbase "$suite" "$root" "$mirror" >"$root.log" 2>&1 ||
        die "debootstrap failed: $(tail -n 3 "$root.log")"
    apt-config dump | sed -nE '/^Acquire::(Check-|https?::Proxy)/p' \
        >"$root/etc/apt/apt.conf.d/mirror"
    # Packages must not start their services.
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    touch "$root/created"
}

# in_root COMMAND...: run it in the tree $root.
in_root() {
    # shellcheck disable=SC2016  # expanded by the inner shell
    unshare --mount --pid --fork --kill-child sh -ec '
        mount -t proc proc "$0/proc"
        mount --rbind /dev "$0/dev"
        exec chroot "$0" env DEBIAN_FRONTEND=noninteractive "$@"' "$root" "$@" >>"$root.log" 2>&1 ||
        die "$1 failed: $(tail -n 3 "$root.log")"
}
