#!/usr/bin/env bash
# deb.sh DIRECTORY: compile the programs with Debian's hardening flags in build/deb, and write a package for this
# distribution into DIRECTORY. Prints its path. DEBFULLNAME and DEBEMAIL name the maintainer. VSTACK_DEB_SUFFIX is appended to
# the version, to tell the packages for several distributions apart.
set -euo pipefail
umask 022

mkdir -p "$1"
folder=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
cd "$here/.."
build=build/deb
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
root=$tree/root
doc=$root/usr/share/doc/vstack
maintainer="${DEBFULLNAME:-V-Stack maintainers} <${DEBEMAIL:-maintainers@v-stack.invalid}>"

# The programs are stripped, so they need no debug information. Without it and without the options that hide the
# checkout's path in it, ccache serves every checkout.
flags() {
    DEB_BUILD_MAINT_OPTIONS='hardening=+all reproducible=-fixfilepath,-fixdebugpath' dpkg-buildflags --get "$1"
}
cppflags=$(flags CPPFLAGS)
cflags="$(flags CFLAGS) -g0"
ldflags="$(flags LDFLAGS) -Wl,--enable-new-dtags" # the default of Debian's linker, but not of all
mkdir -p $build
exec {lock}>$build/lock
flock "$lock" # several tests build the package
MAKEFLAGS='' make --no-print-directory all VARIANT=release BUILD=$build WERROR= \
    CPPFLAGS="$cppflags" CFLAGS="$cflags" LDFLAGS="$ldflags" >&2
"$here/install.sh" install $build "$root" /usr
exec {lock}>&-

version=$("$root/usr/bin/vstackfs" --version)
version=${version##* }
version=${version%%+*}+$("$here/commit.sh" --time) # Unlike commits, their times have an order.
version+=${VSTACK_DEB_SUFFIX:-}
architecture=$(dpkg --print-architecture)
strip --strip-unneeded --remove-section=.comment --remove-section=.note "$root"/usr/bin/vstack{fs,-meta,-node}
install -m 644 "$here/copyright" "$doc/copyright"
cat >"$doc/changelog" <<CHANGELOG
vstack ($version) unstable; urgency=medium

  * Package of V-Stack $version, built from its source tree.

 -- $maintainer  $(date -uR -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")
CHANGELOG
gzip -9n "$root"/usr/share/man/man1/* "$doc/changelog"

mkdir "$root/DEBIAN" "$tree/debian"
for script in postinst prerm postrm; do install -m 755 "$here/$script" "$root/DEBIAN/$script"; done
# Every machine changes mount.conf, and so do V-Stack's commands. As a conffile it would make dpkg ask at an upgrade, and
# offer to replace it. So postinst creates it (Debian Policy 10.7.3).
install -D -m 644 "$root/etc/vstack/mount.conf" "$root/usr/share/vstack/mount.conf"
rm "$root/etc/vstack/mount.conf"
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"

# dpkg-shlibdeps sees only linked libraries. An empty program stands in for those that are loaded with dlopen(3).
echo 'int main(void) { return 0; }' |
    gcc -x c -o "$tree/loaded" - -Wl,--no-as-needed -l:libcurl.so.4 -lrocksdb -lavformat -lavcodec -lavutil
printf 'Source: vstack\n\nPackage: vstack\nArchitecture: any\n' >"$tree/debian/control"
libraries=$(cd "$tree" && dpkg-shlibdeps --warnings=0 -O "$root"/usr/bin/vstack{fs,-meta,-node} loaded 2>shlibdeps.log) ||
    { cat "$tree/shlibdeps.log" >&2; exit 1; }

cat >"$root/DEBIAN/control" <<CONTROL
Package: vstack
Version: $version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $(du -sk --apparent-size "$root/usr" | cut -f1)
Depends: ${libraries#shlibs:Depends=}, fuse3, systemd-standalone-sysusers | systemd
Recommends: fdisk, xfsprogs, smartmontools, libheif1, python3, python3-cryptography
Suggests: samba, wsdd2 | wsdd-server, avahi-daemon
Section: video
Priority: optional
Description: distributed video store that is mounted as a directory
 Copy a video into a directory and play it with any program. Videos are stored
 on several disks or machines, any two of which may fail during playback.
CONTROL
rm -f "$folder"/vstack_*_"$architecture".deb # The manual's `apt install vstack_*.deb` needs a single match.
package=$folder/vstack_${version}_$architecture.deb
dpkg-deb --root-owner-group --build "$root" "$package" >/dev/null
echo "$package"
