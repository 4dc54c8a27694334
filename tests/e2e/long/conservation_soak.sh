#!/usr/bin/env bash
# The conservation test with new seeds, or with given seeds or steps; `make soak` runs it. See docs/TESTING.md.
# limit: 7200
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/conservation_lib.sh"
. "$ROOT/tests/e2e/releases_lib.sh"

[ -z "${RELEASE:-}" ] || use_release "$RELEASE"
read -ra options <<<"${OPTIONS:-}"
if [ -n "${STEPS:-}" ]; then
    options+=(--steps "$STEPS" --verbose)
elif ! has_word --seeds "${options[@]}"; then
    options+=(--seconds $((${MINUTES:-60} * 60)))
fi
conservation_test "$OLD" --jobs $((2 * $(nproc))) "${options[@]}"
