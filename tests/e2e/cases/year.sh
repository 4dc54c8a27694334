#!/usr/bin/env bash
# A short seed of the year test (docs/TESTING.md), whose disaster is a slow corruption.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../conservation_lib.sh"

year_test "$BUILD" --days 50 3
