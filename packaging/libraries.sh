#!/bin/sh
# libraries.sh PKG-CONFIG: names each library that is too old to compile V-Stack, and fails if there is one.
set -eu

status=0
while read -r package least name; do
    "$@" --atleast-version="$least" "$package" && continue
    echo "$name is too old: $package has version $("$@" --modversion "$package"), and V-Stack needs $least." >&2
    status=1
done <<'LIST'
fuse3 3.14 libfuse
libcurl 7.87 libcurl
libavformat 59.27 FFmpeg
openssl 3.0 OpenSSL
LIST
[ $status -eq 0 ] || echo "Build on Debian 12 or later, or run V-Stack in a container (docs/guide/SHARING.md)." >&2
exit $status
