#!/usr/bin/env bash
# The scale benchmark at a small size: its libraries mount, pass fsck, are salvaged and repaired, and two renames
# cause few writes.
. "$(dirname "$0")/../lib.sh"

VSTACKFS=$VSTACKFS SCALE_LIBRARY=$BUILD/bench/scale_library "$ROOT/bench/scale.py" "$WORK" --json \
    --chunks 30000 --records 1200 --salvages 10000 --small-files 200 --file-chunks 100 --wait 2 >"$WORK/figures"
cat "$WORK/figures"
equal "under 1 MB after two renames" "$(jq -s '.[0]["30000"]["written after two renames, KB"] < 1000' "$WORK/figures")" true
# Each of the 12 disks has a fragment of 5 in 12 files.
equal "repaired" "$(jq -s '.[1]["1200"]["chunks repaired after the loss of one disk"] >= 500' "$WORK/figures")" true
equal "one seek for each segment, and few others" "$(jq -s '.[2]["10000"]["salvage, seeks per disk"] * 12 < 200' "$WORK/figures")" true
equal "100 small files are in the log" "$(jq -s '.[3]["200"]["snapshot and log on the nodes, MiB"] > 6' "$WORK/figures")" true
