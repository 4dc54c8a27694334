#!/usr/bin/env bash
# Fixed seeds of the model test (docs/TESTING.md), with an embedded mount.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

model_test --modes embedded --shorten 0 --seeds 1024
# import, export and failed SMART self-assessments
model_test --modes embedded --shorten 0 --seeds 11
! is_sanitized || exit 0
model_test --modes embedded --shorten 0 --seeds 1029,1041,1053
# Mirrors that are killed, changed by their user, and restored
model_test --modes embedded --shorten 0 --steps 'write:1 write:2 write:3 write:4 mirror_folder:1 change_mirror:1 write:5
    kill_mirror:1 mirror_folder:2 restore_mirror:1 restore_second_library:1'
# Mirrors of chosen folders and to a bucket
model_test --modes embedded --shorten 0 --steps 'write:1 write:2 write:3 write:4 link:1 mirror_chosen_folders:1 mirror_to_bucket:1
    rename_folder:1 overwrite:1 delete:1 mirror_chosen_folders:2 mirror_chosen_folders:3 mirror_to_bucket:2'
# The policy `hold`, with hard links, other folders and exports
model_test --modes embedded --shorten 0 --steps 'write:1 write:2 write:3 write:4 protect_top:1 link:1 link:2 overwrite:1
    delete_elsewhere:1 delete_elsewhere:2 delete:1 export_folder:1 empty_trash:1 pass_days:1 release_holds:1 pass_days:2'
# Salvage after a restore of a backup that is older than an earlier salvage.
model_test --modes embedded --shorten 0 --groups recovery --seeds 50178
# An undo of a folder finds a former name taken, and is exact after the remedy.
model_test --modes embedded --shorten 0 --verbose --steps 'write:1 inbox_copy:2 inbox_publish:1 write:3 file_away:1 write:2
    inbox_copy:2 inbox_publish:1 undo:38' | tee "$CASE_DIR/steps"
finds 'to resolve the conflict' "$CASE_DIR/steps"
# A repair from a mirror, and undo --damaged
model_test --modes embedded --shorten 0 --steps 'write:1 write:2 write:3 link:1 repair_from_mirror:1 undo_damaged:1'
# Two histories with wrong clocks, which `recover` merges, three times over
model_test --modes embedded --shorten 0 --steps 'write:1 write:2 fork_histories:4 delete:1 fork_histories:7 write:3 fork_histories:8'
