#!/usr/bin/env bash
# The model test (docs/TESTING.md) puts old copies of the metadata back, empties it, and makes a drill.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

steps=(write:1 copy_metadata_in_upload:2 write:3 put_back_metadata:1 drill:1 empty_metadata:1)
model_test --modes embedded --variants encrypted,bucket --shorten 0 --steps "${steps[*]}"
! is_sanitized || exit 0
model_test --modes cluster --shorten 0 --steps "${steps[*]:0:4}"
