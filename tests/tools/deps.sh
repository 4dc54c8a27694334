#!/usr/bin/env bash
# Installs the Debian packages that building and testing need. GCC 16 and Node.js 26 are not among them.
#
#   tests/tools/deps.sh [build] [demo] [test] [lint] [ci] [release] [dist] [coverage] [bench] [peers]     default: build demo test
#
# Says what it installs, does nothing when all are there, asks apt-get for new package lists only
# when something is missing. Needs root or sudo then; without either it says what to type.
#
# "ci" brings an NFS server, a browser and Prometheus, which nobody wants on his own machine for a test: their cases are
# skipped without them.
set -euo pipefail

# The one list of packages. A line: group, then packages.
packages() {
    cat <<'LIST'
build binutils libc6-dev make pkg-config
build libfuse3-dev fuse3 libcurl4-openssl-dev libmicrohttpd-dev libcjson-dev libisal-dev
build librocksdb-dev libssl-dev libseccomp-dev libutf8proc-dev libuchardet-dev uthash-dev
build libavformat-dev libavcodec-dev libavutil-dev libheif-dev libmount-dev libexpat1-dev
demo  ffmpeg
test  libcmocka-dev git man-db dpkg-dev curl ca-certificates e2fsprogs fdisk xfsprogs btrfs-progs
test  ffmpeg mpv vlc-bin vlc-plugin-base
test  acl attr jq gojq xxhash openssl rsync wget strace python3 python3-cryptography util-linux procps systemd logrotate psmisc iproute2
lint  shellcheck clang-format clang-tidy-22 flake8 mypy python3 python3-cryptography git spin
ci    lintian systemd-container user-mode-linux kmod nfs-kernel-server autofs samba samba-vfs-modules smbclient yt-dlp docker-compose
ci    mergerfs chromium chromium-driver nginx-light prometheus ccache lld
ci    dosfstools exfatprogs exfat-fuse ntfs-3g snapraid cryptsetup-bin lvm2 libheif-examples
ci    restic jdupes mkvtoolnix
release buildah debootstrap mmdebstrap nftables qemu-system-x86 busybox-static cpio xz-utils smartmontools ceph-mon ceph-osd radosgw borgbackup
release qbittorrent-nox transmission-daemon transmission-cli python3-libtorrent
dist  mmdebstrap debian-archive-keyring buildah apt-utils gpg gpg-agent git
coverage clang-22 libclang-rt-22-dev llvm-22
bench fio python3 ffmpeg strace
peers glusterfs-server moosefs-master moosefs-chunkserver moosefs-client mergerfs
LIST
}

groups=("$@")
[ ${#groups[@]} -gt 0 ] || groups=(build demo test)

wanted=$(for g in "${groups[@]}"; do
    packages | awk -v g="$g" '$1 == g { for (i = 2; i <= NF; i++) print $i }'
done | sort -u)
[ -n "$wanted" ] || { echo "deps: no such group: ${groups[*]}" >&2; exit 2; }

if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    echo "deps: this is not a Debian system; install by hand what these packages hold:" >&2
    echo "$wanted" | tr '\n' ' ' >&2
    echo >&2
    exit 1
fi

# shellcheck disable=SC2086,SC2016  # a list of words; the format is dpkg-query's own
have=$(dpkg-query -W -f '${Package} ${db:Status-Status}\n' $wanted 2>/dev/null |
    awk '$2 == "installed" { print $1 }' | sort -u) || :
missing=$(comm -23 <(echo "$wanted") <(echo "$have") | tr '\n' ' ')
missing=${missing% }
[ -n "$missing" ] || exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
        echo "deps: packages are missing and this user may not install them. As root, run:" >&2
        echo "  apt-get update && apt-get install $missing" >&2
        exit 1
    fi
    as_root=(sudo)
fi

echo "deps: installing with apt-get: $missing"
log=$(mktemp)
trap 'rm -f "$log"' EXIT
apt() {
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y \
        -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "$@" >"$log" 2>&1 || {
        cat "$log" >&2
        echo "deps: apt-get $1 failed (above). The network and /etc/apt/sources.list are the" \
            "usual causes; then run it again." >&2
        exit 1
    }
}
apt update
# shellcheck disable=SC2086  # a list of words
apt install --no-install-recommends $missing
echo "deps: installed"
