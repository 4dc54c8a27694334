#!/usr/bin/env bash
# The model test (docs/TESTING.md) follows the usage of nested limits through writes, links, moves, undos and kills.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

steps=(
    fill_folder:1 fill_folder:5 write:3 write:4 write:7 set_limit:3 set_limit:7 link:1 link:2 append:1 rename:1 rename:2
    open_writer:1 record:1 kill_worker:1 rename_folder:1 overwrite:2 delete:2 restore_deleted:1 delete_folder:2 undo:1
    kill_everything:1 rsync_with_backup:1 undo:5 fill_folder:2
)
model_test --modes embedded --shorten 0 --steps "${steps[*]}"
! is_sanitized || exit 0
model_test --modes cluster --shorten 0 --steps "${steps[*]}"
