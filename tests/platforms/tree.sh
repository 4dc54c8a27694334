#!/usr/bin/env bash
# Runs a command in a copy of this checkout inside a Debian tree. Needs root and debootstrap.
#
#   tests/platforms/tree.sh debian12|debian13 COMMAND...
#   tests/platforms/tree.sh debian13 make test-e2e CASE=s3_
#
# The tree is created on first use, from the mirror that this machine's apt uses (or MIRROR), and
# is cached in ${XDG_CACHE_HOME:-~/.cache}/vstack-platforms. Its mounts and processes live in
# private namespaces and end with the command, so a tree can be deleted at any time between runs.
# SHARE=DIR makes a directory of this machine visible in the tree as /mnt.
set -euo pipefail

. "$(dirname "$0")/tree_lib.sh"

checkout=$(cd "$(dirname "$0")/../.." && pwd)
platform=${1:-}
case $platform in
debian12) suite=bookworm ;;
debian13) suite=trixie ;;
*) die "usage: $0 debian12|debian13 COMMAND..." ;;
esac
shift
[ $# -gt 0 ] || die "no command given"
[ "$(id -u)" -eq 0 ] || die "a Debian tree needs root"
root=$cache/$platform

# By content and without time stamps, so that make rebuilds exactly what changed.
copy_checkout() {
    rsync -rlp --checksum --delete --exclude=/build --exclude=/.git --exclude=__pycache__ \
        "$checkout/" "$root/src/"
}

# pivot_root, because the kernel refuses user namespaces inside a chroot.
enter() {
    # shellcheck disable=SC2016  # expanded by the inner shell
    unshare --mount --pid --fork --kill-child bash -ec '
        mount --bind "$1" "$1"
        cd "$1"
        mount -t proc proc proc
        mount --rbind /sys sys
        mount --rbind /dev dev
        mount -t tmpfs -o mode=755 tmpfs run
        [ -z "$2" ] || mount --bind "$2" mnt
        cp /etc/resolv.conf /etc/hosts etc/
        pivot_root . media
        hash -r
        umount --lazy /media
        cd /src
        shift 2
        env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin WERROR=1 CFLAGS=-g1 \
            CPPFLAGS=-D_FORTIFY_SOURCE=3 "$@" &
        wait $!' enter "$root" "${SHARE:-}" ${JOBS:+"JOBS=$JOBS"} "$@" 9>&-
}

mkdir -p "$cache"
exec 9>"$root.lock"
flock 9
[ -e "$root/created" ] || create_tree "$suite" "$root"
copy_checkout
"$checkout/packaging/compiler.sh" lend "$root"
[ -x "$root/usr/bin/ccache" ] ||
    enter sh -c 'apt-get update && apt-get install -y --no-install-recommends ccache make' \
        >>"$root.log" 2>&1 || die "apt-get failed: $(tail -n 3 "$root.log")"
enter "$@"
