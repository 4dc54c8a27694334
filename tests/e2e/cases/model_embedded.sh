#!/usr/bin/env bash
# Fixed seeds of the model test (docs/TESTING.md), with an embedded mount.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

model_test --modes embedded --shorten 0 --seeds 1024
# import, export and failed SMART self-assessments
model_test --modes embedded --shorten 0 --seeds 11
! is_sanitized || exit 0
model_test --modes embedded --shorten 0 --seeds 1029,1041,1053
# Salvage after a restore of a backup that is older than an earlier salvage.
model_test --modes embedded --shorten 0 --groups recovery --seeds 50178
