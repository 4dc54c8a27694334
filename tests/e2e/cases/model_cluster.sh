#!/usr/bin/env bash
# Fixed seeds of the model test (docs/TESTING.md), in a local cluster with two mounts.
# alone under a sanitizer: an idle cluster then needs up to a third of a core, and with no more than that its timeouts expire
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

model_test --modes cluster --shorten 0 --seeds 2001
! is_sanitized || exit 0
model_test --modes cluster --shorten 0 --seeds 2002,2005
# Two histories with wrong clocks, which `recover` merges
model_test --modes cluster --shorten 0 --steps 'write:1 fork_histories:5'
# Both mounts append under a lock, also after a crash of a worker or a replica
model_test --modes cluster --shorten 0 \
    --steps 'write:1 append_under_locks:1 kill_worker:2 append_under_locks:3 kill_replica:4 append_under_locks:5 undo:6'
