#!/usr/bin/env bash
# Fixed seeds of the model test (docs/TESTING.md) with nodes on btrfs, and with small files on the nodes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

model_test --modes embedded --shorten 0 --variants small-files --seeds 2
! is_sanitized || exit 0
model_test --modes embedded --shorten 0 --variants btrfs --groups disks --seeds 1
