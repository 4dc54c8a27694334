#!/usr/bin/env bash
# mount-examples/docker: its image is built as its Dockerfile says, and its programs run. No registry is asked: the image
# that it begins with is a Debian made here, from this machine's package sources. Part of `make test-long`.
# limit: 1800
# network: it installs packages
. "$(dirname "$0")/../lib.sh"
need_root "it makes a Debian of its own"
for tool in buildah mmdebstrap; do
    command -v $tool >/dev/null || skip "$tool is missing (package $tool)"
done
shopt -s nullglob

export BUILDAH_ISOLATION=chroot STORAGE_DRIVER=vfs
store=(--root "$CASE_DIR/store" --runroot "$CASE_DIR/run")
codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
sources=(/etc/apt/sources.lis[t] /etc/apt/sources.list.d/*.{list,sources}) # those that exist
mmdebstrap --variant=minbase "$codename" "$CASE_DIR/debian" "${sources[@]}" \
    >"$CASE_DIR/made.log" 2>&1 || fail "mmdebstrap: $(tail -n 3 "$CASE_DIR/made.log")"
cp -a /etc/apt/. "$CASE_DIR/debian/etc/apt/"

base=$(buildah "${store[@]}" from scratch)
buildah "${store[@]}" copy -q "$base" "$CASE_DIR/debian" / >"$CASE_DIR/said"
buildah "${store[@]}" commit -q "$base" "docker.io/library/$(sed -n 's/^FROM //p' "$ROOT/mount-examples/docker/Dockerfile")" \
    >"$CASE_DIR/said"

cp "$ROOT"/mount-examples/docker/* "$WORK"
mv "$("$ROOT/packaging/deb.sh" "$WORK")" "$WORK/vstack.deb"
buildah "${store[@]}" build --pull-never -t vstack "$WORK" >"$CASE_DIR/build.log" 2>&1 ||
    fail "buildah build: $(tail -n 5 "$CASE_DIR/build.log")"
image=$(buildah "${store[@]}" from --pull-never localhost/vstack)
for program in vstackfs vstack-meta vstack-node; do
    equal "$program in the image" "$(buildah "${store[@]}" run "$image" $program --version)" "$("$BUILD/$program" --version)"
done
