#!/usr/bin/env bash
# Prints the path of `minio`: from PATH, or installed with micromamba. Exit code 77: neither is there.
set -euo pipefail

! command -v minio || exit 0
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-minio
mkdir -p "${prefix%/*}"
exec 9>"$prefix.lock"
flock 9 # Another test may be installing it.
if [ ! -x "$prefix/bin/minio" ]; then
    command -v micromamba >/dev/null || { echo "needs minio or micromamba on PATH" >&2; exit 77; }
    micromamba create -q -y -p "$prefix" -c conda-forge minio-server >&2
fi
echo "$prefix/bin/minio"
