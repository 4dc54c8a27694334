#!/usr/bin/env bash
# The model test (docs/TESTING.md) follows ACLs through inheritance, import, mirror, the trash, export and the inbox, in both
# modes. Each step also checks them in a snapshot.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../model_lib.sh"

steps=(
    set_default_acl:3 write:3 write:4 write:7 import_file:1 import_file:3 import_file:4
    mirror_folder:2 set_access_acl:5 chmod:5 set_default_acl:7 mirror_folder:2
    delete:2 restore_deleted:1 delete_folder:2 undo:1 set_access_acl:8 undo:5
    export_folder:2 inbox_inherit:3 inbox_inherit:5
)
model_test --modes embedded --shorten 0 --steps "${steps[*]}"
! is_sanitized || exit 0
model_test --modes cluster --shorten 0 --steps "${steps[*]}"
