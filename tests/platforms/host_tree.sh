#!/usr/bin/env bash
# host_tree.sh PACKAGE: prints the directory of a Debian 12 host with systemd, Docker, Podman and the dependencies of
# V-Stack's PACKAGE. It is created on first use, and needs no network afterwards:
#
#   root/        the host's root file system
#   image.tar    stands in for the image debian:12-slim; its apt finds those dependencies in a local directory
#
# Debian 12 lacks Compose v2, so that comes from conda-forge.
set -euo pipefail
. "$(dirname "$0")/tree_lib.sh"

dependencies="$(dpkg-deb -f "$1" Depends), ca-certificates, libheif1"
host=$cache/host-$(sha256sum <<<"$dependencies" | cut -c 1-8)
root=$host/root
image=$host/image

create_image() {
    cp -a "$root" "$image"
    in_root apt-get clean
    in_root apt-get update
    in_root apt-get satisfy -y --no-install-recommends --download-only "$dependencies"
    mkdir "$image/packages"
    cp "$root"/var/cache/apt/archives/*.deb "$image/packages"
    (cd "$image/packages" && dpkg-scanpackages . >Packages 2>/dev/null)
    echo 'deb [trusted=yes] file:/packages ./' >"$image/etc/apt/sources.list"
    rm -r "$image"/var/cache/apt/archives/*.deb "$image"/var/lib/apt/lists/*
    tar -C "$image" -cf "$host/image.tar" .
    rm -rf --one-file-system "$image"
}

install_compose() {
    command -v micromamba >/dev/null || die "micromamba is missing; it installs Docker Compose"
    micromamba create -q -y -p "$host/compose" -c conda-forge --no-deps docker-compose >>"$root.log"
    install -D "$(find "$host/compose" -type f -name docker-compose -print -quit)" \
        "$root/usr/local/lib/docker/cli-plugins/docker-compose"
    rm -r "$host/compose"
}

mkdir -p "$host"
exec 9>"$host/lock"
flock 9
if [ ! -e "$host/created" ]; then
    rm -rf --one-file-system "$image" "$host/compose"
    create_tree bookworm "$root" >&2
    cp /etc/resolv.conf /etc/hosts "$root/etc/"
    create_image
    in_root apt-get satisfy -y --no-install-recommends \
        "systemd, systemd-sysv, dbus, docker.io, podman, iptables, iproute2, procps, curl, jq, python3, e2fsprogs, $dependencies"
    in_root apt-get clean
    install_compose
    rm "$root/usr/sbin/policy-rc.d" "$root/etc/dpkg/dpkg.cfg.d/tests"
    touch "$host/created"
fi
echo "$host"
