#!/usr/bin/env bash
# dist.sh TAG KEY DIRECTORY: write the files of a release into DIRECTORY, which must not exist. HACKING.md lists them.
#
# TAG is a git tag "vVERSION". Only its sources are compiled, each time in a new Debian root, so neither the working tree nor
# this machine's libraries affect the result; only its GCC does. KEY names the secret key in GnuPG's keyring that signs the release.
# It needs root, mmdebstrap, buildah and apt-utils. DIRECTORY appears only when it is complete.
set -euo pipefail
umask 022

die() { echo "dist: $*" >&2; exit 2; }

[[ $# -eq 3 && -n $1 && -n $2 ]] || die "usage: make dist TAG=vVERSION SIGNING_KEY=FINGERPRINT"
tag=$1 key=$2 result=$(realpath -m "$3")
here=$(dirname "$(realpath "$0")")
cd "$here/.."
version=${tag#v}
declare -A suites=([12]=bookworm [13]=trixie)

check_arguments() {
    git rev-parse -q --verify "refs/tags/$tag" >/dev/null || die "there is no tag $tag"
    local tagged
    tagged=$(git show "refs/tags/$tag:common/base/version.h" | sed -n 's/^#define VS_VERSION  *"\(.*\)"/\1/p')
    [ "$tag" = "v$tagged" ] || die "$tag has version $tagged in common/base/version.h"
    gpg --list-secret-keys -- "$key" &>/dev/null || die "GnuPG has no secret key $key"
    [ ! -e "$result" ] || die "$result exists; a release is never overwritten"
    [ "$(id -u)" -eq 0 ] || die "the Debian roots need root"
}

# bootstrap SUITE TARGET OPTION...: with this machine's settings for proxies and mirrors, which do not stay in the root.
bootstrap() {
    # shellcheck disable=SC2016  # expanded in the hook
    mmdebstrap --variant=apt --aptopt="$work/apt.conf" "${@:3}" --customize-hook='rm "$1/etc/apt/apt.conf.d/99mmdebstrap"' "$1" "$2"
}

# build_package RELEASE: from the source archive, which shows that it builds without git.
build_package() {
    local name=vstack-$version
    local build="cd /tmp/$name && tests/tools/deps.sh build && VSTACK_DEB_SUFFIX=+deb$1 packaging/deb.sh /tmp/package"
    bootstrap "${suites[$1]}" /dev/null --include=dpkg-dev,man-db --dpkgopt=force-unsafe-io \
        --customize-hook="'$here/compiler.sh' lend \"\$1\"" \
        --customize-hook="tar-in $work/source.tar /tmp" \
        --customize-hook="chroot \"\$1\" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH \
            DEBFULLNAME=\"\${DEBFULLNAME:-}\" DEBEMAIL=\"\${DEBEMAIL:-}\" sh -ec '$build'" \
        --customize-hook="sync-out /tmp/package $files"
}

# The Dockerfile of the examples, on a new Debian root in place of an image from a registry.
build_image() {
    local buildah=(buildah --root "$work/containers" --runroot "$work/run" --storage-driver vfs) base
    local context=$work/vstack-$version/mount-examples/docker
    bootstrap bookworm "$work/base.tar" --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*'
    base=$("${buildah[@]}" from scratch)
    "${buildah[@]}" add --quiet "$base" "$work/base.tar" /
    "${buildah[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$base"
    "${buildah[@]}" commit --quiet --rm "$base" localhost/base
    cp "$files"/vstack_*+deb12_*.deb "$context/vstack.deb"
    "${buildah[@]}" build --isolation chroot --pull-never --from localhost/base --format docker \
        --volume "$work/apt.conf:/run/apt.conf:ro" --env APT_CONFIG=/run/apt.conf --unsetenv APT_CONFIG --tag localhost/vstack "$context"
    "${buildah[@]}" push --quiet localhost/vstack "docker-archive:$work/image.tar:vstack:$version"
    gzip -n <"$work/image.tar" >"$files/vstack-$version-image-$(dpkg --print-architecture).tar.gz"
    sed -e '/^ *build:/d' -e "s/^\( *\)image: vstack$/\1image: vstack:$version\n\1pull_policy: never/" \
        "$context/single.yaml" >"$files/compose.yaml"
}

# step NAME COMMAND...: its output is shown only if it fails.
step() {
    local status
    echo "dist: $1"
    set +e # In a condition, the command would go on after an error.
    (set -e; "${@:2}") >"$work/log" 2>&1
    status=$?
    set -e
    [ $status -eq 0 ] || { tail -n 40 "$work/log" >&2; exit 1; }
}

check_arguments
tests/tools/deps.sh dist
work=$(mktemp -d -p /var/tmp vstack-dist.XXXXXX)
mkdir -p "${result%/*}"
files=$(mktemp -d "$result.XXXXXX")
trap 'rm -rf --one-file-system "$work" "$files"' EXIT
chmod 755 "$work" "$files"
export SOURCE_DATE_EPOCH TMPDIR=$work
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct "refs/tags/$tag")
apt-config dump | sed -nE '/^Acquire::(Check-|https?::Proxy)/p' >"$work/apt.conf"

git archive --prefix="vstack-$version/" "refs/tags/$tag" >"$work/source.tar"
tar -xf "$work/source.tar" -C "$work"
gzip -9n <"$work/source.tar" >"$files/vstack-$version.tar.gz"
for release in 12 13; do
    step "the package for Debian $release" build_package $release
done
step "the container image" build_image
step "the apt repository" "$here/apt_repository.sh" "$files/apt" "$key" \
    bookworm "$files"/vstack_*+deb12_*.deb trixie "$files"/vstack_*+deb13_*.deb
(cd "$files" && sha256sum -- vstack* compose.yaml >SHA256SUMS)
gpg --batch --local-user "$key" --armor --detach-sign "$files/SHA256SUMS"
mv -T "$files" "$result"
echo "$result"
