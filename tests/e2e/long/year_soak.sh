#!/usr/bin/env bash
# The year test with one seed for each kind of disaster, or with SEEDS; `make soak TEST=year` runs it. See docs/TESTING.md.
# limit: 7200
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/conservation_lib.sh"
. "$ROOT/tests/e2e/releases_lib.sh"

[ -z "${RELEASE:-}" ] || use_release "$RELEASE"
first=$RANDOM
read -ra options <<<"${OPTIONS:-} ${SEEDS:-$(seq -s ' ' $first $((first + 3)))}"
year_test "$OLD" --days "${DAYS:-365}" --jobs $((2 * $(nproc))) "${options[@]}"
