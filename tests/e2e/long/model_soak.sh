#!/usr/bin/env bash
# The model test with new seeds, or with given seeds or steps; `make soak` runs it. See docs/TESTING.md.
# limit: 7200
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/model_lib.sh"

read -ra options <<<"${OPTIONS:-}"
[ -z "${MODE:-}" ] || options+=(--modes "$MODE")
if [ -n "${STEPS:-}" ]; then
    model_test "${options[@]}" --steps "$STEPS" --verbose
elif [ -n "${MODEL_SEEDS:-}" ]; then
    model_test "${options[@]}" --seeds "$MODEL_SEEDS"
else
    model_test "${options[@]}" --seconds $((${MINUTES:-60} * 60))
fi
