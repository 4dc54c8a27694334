#!/usr/bin/env bash
# Builds the files of a release from the last commit, with a temporary tag and key, and uses them as the manual says: apt
# installs from the repository over loopback on Debian 13, and upgrades from 1.1.0 on Debian 12. The image runs a command.
# It needs root, Debian 12 and the git history.
here=$(dirname "$(realpath "$0")")
CASE_DIR=$(realpath -m "$here/../../build/dist-test")
. "$here/../e2e/lib.sh"
need_root "it creates Debian systems"

RELEASE_1_1=a7aa1efd
version=$(sed -n 's/^#define VS_VERSION  *"\(.*\)"/\1/p' "$ROOT/common/base/version.h")
commit=$(git -C "$ROOT" rev-parse --short=7 HEAD)
key=release@v-stack.invalid server=
export GNUPGHOME=$WORK/gnupg

at_exit() {
    [ -z "$server" ] || kill "$server"
    gpgconf --kill gpg-agent
}

dist() {
    make -C "$WORK/clone" --no-print-directory dist "$@"
}

# refused MESSAGE ARGUMENT...
refused() {
    local output
    ! output=$(dist "${@:2}" 2>&1) || fail "make dist accepted ${*:2}"
    grep -q "$1" <<<"$output" || fail "$output"
}

build_release() {
    install -d -m 700 "$GNUPGHOME"
    gpg --quiet --batch --passphrase '' --quick-generate-key $key ed25519 sign
    git clone -q --no-tags "$ROOT" "$WORK/clone"
    git -C "$WORK/clone" tag "v$version"
    git -C "$WORK/clone" tag v0.0.1
    echo '#error not in the tag' >>"$WORK/clone/common/base/version.h"
    refused 'no tag' TAG=v9 SIGNING_KEY=$key
    refused "has version $version" TAG=v0.0.1 SIGNING_KEY=$key
    refused 'no secret key' TAG="v$version" SIGNING_KEY=other@v-stack.invalid
    dist TAG="v$version" SIGNING_KEY=$key
    refused 'never overwritten' TAG="v$version" SIGNING_KEY=$key
    files=$WORK/clone/build/dist/v$version
}

check_files() {
    gpg --verify "$files/SHA256SUMS.asc" "$files/SHA256SUMS"
    equal "files with a checksum" "$(cd "$files" && sha256sum -c SHA256SUMS | grep -c ': OK$')" 5
    du -h "$files"/vstack*
}

check_image() {
    local buildah=(buildah --root "$WORK/containers" --runroot "$WORK/run" --storage-driver vfs) container
    gunzip <"$files"/vstack-*-image-*.tar.gz >"$WORK/image.tar"
    equal "the image's name" "$(tar -xOf "$WORK/image.tar" manifest.json | jq -r '.[0].RepoTags[0]')" "docker.io/library/vstack:$version"
    container=$("${buildah[@]}" from --quiet "docker-archive:$WORK/image.tar")
    equal "the image's version" "$("${buildah[@]}" run --isolation chroot "$container" vstackfs --version)" "vstackfs $version+$commit"
    equal "settings of this machine in the image" \
        "$("${buildah[@]}" run --isolation chroot "$container" sh -c 'printenv APT_CONFIG; grep -rhs ^Acquire::Check /etc/apt; :')" ""
    equal "the Compose file" "$(grep -E '^ *(build|image):' "$files/compose.yaml")" "    image: vstack:$version"
}

# on_debian SUITE FUNCTION: run a function of dist_guest.sh in a new root.
on_debian() {
    # shellcheck disable=SC2016  # expanded in the hooks
    mmdebstrap --variant=apt --include=curl --aptopt="$WORK/apt.conf" --dpkgopt=force-unsafe-io \
        --customize-hook="copy-in $here/dist_guest.sh $ROOT/docs/guide/INSTALLING.md /root" \
        --customize-hook='mknod -m 666 "$1/dev/fuse" c 10 229' \
        --customize-hook="unshare --mount --pid --fork --kill-child sh -ec 'mount --rbind \"\$0\" \"\$0\"
            exec chroot \"\$0\" bash /root/dist_guest.sh $2 $address $version+$commit' \"\$1\"" \
        "$1" /dev/null >"$CASE_DIR/$1.log" 2>&1 || fail "$1: $(tail -n 40 "$CASE_DIR/$1.log")"
    grep '^has passed' "$CASE_DIR/$1.log"
}

build_release
check_files
check_image

make_released_package $RELEASE_1_1 "$WORK/vstack_1.1.0_$(dpkg --print-architecture).deb"
"$ROOT/packaging/apt_repository.sh" "$files/apt" $key bookworm "$WORK"/vstack_1.1.0_*.deb
cp -r "$files/apt" "$files/forged"
sed -i 's/^Priority: optional/Priority: required/' "$files"/forged/dists/*/main/binary-*/Packages
python3 -u -m http.server --bind 127.0.0.1 --directory "$files" 0 >"$CASE_DIR/server.log" 2>&1 &
server=$!
await "$PATIENCE_S" grep -q ' port ' "$CASE_DIR/server.log"
address=http://127.0.0.1:$(grep -oP -m 1 ' port \K\d+' "$CASE_DIR/server.log")
apt-config dump | sed -nE '/^Acquire::(Check-|https?::Proxy)/p' >"$WORK/apt.conf"
echo 'Acquire::http::Proxy::127.0.0.1 "DIRECT";' >>"$WORK/apt.conf"
on_debian trixie install_new
on_debian bookworm upgrade_old
echo "1 passed, 0 failed"
