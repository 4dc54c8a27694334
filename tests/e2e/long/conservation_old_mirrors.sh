#!/usr/bin/env bash
# The conservation test restores from mirrors that 1.1.0 and 1.0.0 have made.
# limit: 3600
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/conservation_lib.sh"
. "$ROOT/tests/e2e/releases_lib.sh"

for release in a7aa1efd d29d0aa7; do
    use_release $release
    conservation_test "$NEW" --old-programs "$OLD" --shorten 0 --seeds 3 --layouts disks --steps restore_old_mirror:1
done
