#!/usr/bin/env bash
# deb.sh BUILD FOLDER: a Debian package of the programs in BUILD, into FOLDER. Prints its path.
set -euo pipefail

build=$(realpath "$1") folder=$(realpath "$2")
here=$(dirname "$(realpath "$0")")
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
root=$tree/root
version=$("$build/vstackfs" --version)
architecture=$(dpkg --print-architecture)

"$here/install.sh" install "$build" "$root" /usr
strip --strip-unneeded "$root"/usr/bin/*
gzip -9n "$root"/usr/share/man/man1/*
mkdir "$root/DEBIAN" "$tree/debian"
for script in postinst prerm; do install -m 755 "$here/$script" "$root/DEBIAN/$script"; done
echo /etc/vstack/mount.conf >"$root/DEBIAN/conffiles"

# Linked libraries, and those that the programs load when they need them.
printf 'Source: vstack\n\nPackage: vstack\nArchitecture: any\n' >"$tree/debian/control"
linked=$(cd "$tree" && dpkg-shlibdeps -O "$root"/usr/bin/* 2>/dev/null)
loaded=$(for library in curl rocksdb avformat avcodec avutil; do
    realpath "$(gcc -print-file-name="lib$library.so")"
done | xargs dpkg-query -S | cut -d: -f1 | sort -u | paste -sd, | sed 's/,/, /g')

cat >"$root/DEBIAN/control" <<CONTROL
Package: vstack
Version: ${version##* }
Architecture: $architecture
Maintainer: V-Stack maintainers <maintainers@localhost>
Installed-Size: $(du -sk "$root/usr" | cut -f1)
Depends: ${linked#shlibs:Depends=}, $loaded, fuse3, systemd-standalone-sysusers | systemd
Section: video
Priority: optional
Description: video store that is used as a folder
 Copy a film into a folder and play it with anything. Films are kept on several
 disks or machines, any two of which may fail while people watch.
CONTROL
package=$folder/vstack_${version##* }_$architecture.deb
dpkg-deb --root-owner-group --build "$root" "$package" >/dev/null
echo "$package"
