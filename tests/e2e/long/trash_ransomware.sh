#!/usr/bin/env bash
# VIDEO_COUNT videos are overwritten with noise and renamed, and one command restores them byte for byte.
# limit: 3600
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

vs_mount
ransom_and_undo "${VIDEO_COUNT:-1000}"
tail -n 3 "$WORK/undone"
