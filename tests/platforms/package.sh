#!/usr/bin/env bash
# Builds and installs the package in the Debian 13 tree, and runs the commands of the quick start, the migration guide and
# the backup guide with the installed programs. The last needs `minio` or micromamba on this machine.
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ "${1:-}" != inside ]; then
    shared=$(mktemp -d)
    trap 'rm -rf "$shared"' EXIT
    minio=$(tests/support/minio_path.sh)
    cp "$minio" "$shared/minio"
    SHARE=$shared tests/platforms/tree.sh debian13 tests/platforms/package.sh inside
    exit
fi

tests/tools/deps.sh
make deb
trap 'apt-get -q -y purge vstack' EXIT
DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends ./build/vstack_*.deb mergerfs
mkdir -p build/installed
ln -sf /usr/bin/{vstackfs,vstack-meta,vstack-node} build/installed
PATH=$PATH:/mnt tests/run.sh build/installed tests/e2e/cases/doc_{readme,operations,migration}.sh tests/e2e/long/backup_drill.sh |
    tee build/installed/output
! grep -q '^skip' build/installed/output
