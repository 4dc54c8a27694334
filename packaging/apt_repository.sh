#!/usr/bin/env bash
# apt_repository.sh DIRECTORY KEY SUITE PACKAGE [SUITE PACKAGE]...: add each package to that suite of an apt repository, which
# any web server can serve. KEY names the secret key in GnuPG's keyring that signs it. Its public key is DIRECTORY/vstack.asc.
# Packages that the repository has already stay in it. The index has no expiry date, because releases are not regular.
set -euo pipefail
umask 022

(($# >= 4 && $# % 2 == 0)) || { echo "usage: $0 DIRECTORY KEY SUITE PACKAGE [SUITE PACKAGE]..." >&2; exit 2; }
repository=$1 key=$2
shift 2
gpg --list-secret-keys -- "$key" >/dev/null

# index_suite SUITE ARCHITECTURE, in the repository
index_suite() {
    local suite=dists/$1 release
    mkdir -p "$suite/main/binary-$2"
    apt-ftparchive --arch "$2" packages "pool/$1" >"$suite/main/binary-$2/Packages"
    rm -f "$suite/InRelease" # The new index must not list it.
    release=$(apt-ftparchive -o APT::FTPArchive::Release::Origin=V-Stack -o APT::FTPArchive::Release::Label=V-Stack \
        -o APT::FTPArchive::Release::Suite="$1" -o APT::FTPArchive::Release::Codename="$1" \
        -o APT::FTPArchive::Release::Components=main release "$suite")
    gpg --batch --local-user "$key" --digest-algo SHA512 --clearsign --output "$suite/InRelease" <<<"$release"
}

while [ $# -gt 0 ]; do
    architecture=$(dpkg-deb --field "$2" Architecture)
    install -D -m 644 -t "$repository/pool/$1" "$2"
    (cd "$repository" && index_suite "$1" "$architecture")
    shift 2
done
gpg --armor --export --export-options export-minimal -- "$key" >"$repository/vstack.asc"
