#!/usr/bin/env bash
# The package on a Debian that has nothing else: it installs as the image for Docker does, mounts, stores and plays. An
# upgrade interrupts no film and keeps films and settings; when the package goes again, the films stay. Part of `make test-long`, because it makes that Debian first, from this machine's package
# sources.
# limit: 1800
# network: it installs packages
. "$(dirname "$0")/../lib.sh"
need_root "it makes a Debian of its own"
command -v mmdebstrap >/dev/null || skip "mmdebstrap is not installed"
shopt -s nullglob

tree=$CASE_DIR/debian
codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
package=$("$ROOT/packaging/deb.sh" "$CASE_DIR")
sources=(/etc/apt/sources.lis[t] /etc/apt/sources.list.d/*.{list,sources}) # those that exist
mmdebstrap --variant=minbase "$codename" "$tree" "${sources[@]}" \
    >"$CASE_DIR/made.log" 2>&1 || fail "mmdebstrap: $(tail -n 3 "$CASE_DIR/made.log")"
cp -a /etc/apt/. "$tree/etc/apt/"
cp /etc/resolv.conf "$tree/etc/"
cp "$package" "$tree/root/vstack.deb"
cp "$(make_video mkv small)" "$tree/root/"

# The same package with a higher version.
dpkg-deb -R "$package" "$CASE_DIR/next"
sed -i 's/^Version: .*/&+next/' "$CASE_DIR/next/DEBIAN/control"
dpkg-deb --root-owner-group -b "$CASE_DIR/next" "$tree/root/next.deb" >"$WORK/said"

# shellcheck disable=SC2016  # $tree is that of the inner shell
inside() {
    DEBIAN_FRONTEND=noninteractive unshare --mount --propagation private bash -c '
        tree=$1
        shift
        mount --rbind /dev "$tree/dev"
        mount -t proc proc "$tree/proc"
        chroot "$tree" "$@"' inside "$tree" "$@"
}
# The last instruction of the Dockerfile, with its continuation lines.
inside sh -c "$(sed -n '/^RUN /,$ { s/^RUN //; p }' "$ROOT/mount-examples/docker/Dockerfile")" \
    >"$CASE_DIR/apt.log" 2>&1 || fail "apt-get install: $(tail -n 5 "$CASE_DIR/apt.log")"
# shellcheck disable=SC2016  # for the shell inside
inside sh -ec '
    id vstack
    mkdir -p /mnt/videos
    vstackfs /mnt/videos
    cp /root/*.mkv /mnt/videos/inbox/film.mkv
    vstackfs wait /mnt/videos/film.mkv
    # Videos are described after they are stored.
    timeout "$0" sh -c "until vstackfs info /mnt/videos/film.mkv | grep matroska; do sleep 0.1; done"
    echo "# mine" >>/etc/vstack/mount.conf
    exec 3</mnt/videos/film.mkv
    dpkg -i /root/next.deb
    cmp /root/*.mkv - <&3
    exec 3<&-
    tail -n 1 /etc/vstack/mount.conf | grep mine
    dpkg -s vstack | grep "^Version: .*+next"
    vstackfs umount /mnt/videos
    vstackfs /mnt/videos
    cmp /root/*.mkv /mnt/videos/film.mkv
    vstackfs umount /mnt/videos
    apt-get -q -y purge vstack
    test ! -e /usr/bin/vstackfs
    test -d /var/lib/vstack/nodes' "$PATIENCE_S" >"$CASE_DIR/inside.log" 2>&1 ||
    fail "on a bare Debian: $(tail -n 8 "$CASE_DIR/inside.log")"
grep -q matroska "$CASE_DIR/inside.log" || fail "the film was not described: $(cat "$CASE_DIR/inside.log")"
