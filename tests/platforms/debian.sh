#!/usr/bin/env bash
# Tests this checkout in a Debian tree, built with -Werror and _FORTIFY_SOURCE=3.
#
#   tests/platforms/debian.sh debian12|debian13 [ARGUMENT_OF_MAKE...]
#
# Without arguments for make: the demo, `make test`, and a data directory that moves back and forth
# between the tree's build and this machine's build (BUILD, default build/release).
set -euo pipefail

here=$(dirname "$0")
platform=${1:?usage: $0 debian12|debian13 [ARGUMENT_OF_MAKE...]}
shift
in_tree() { "$here/tree.sh" "$platform" "$@"; }

if [ $# -gt 0 ]; then
    in_tree tests/tools/deps.sh
    in_tree make "$@"
    exit
fi

in_tree sh -ec 'make demo; make demo-stop; make test'
[ "$platform" = debian12 ] || in_tree make test-losses # .ci/run has them on Debian 12.

shared=$(mktemp -d)
trap 'rm -rf "$shared"' EXIT
for round in 1 2; do
    SHARE=$shared in_tree tests/platforms/move_data.sh /mnt "tree$round"
    "$here/move_data.sh" "$shared" "host$round"
done
echo "$platform: passed"
