#!/usr/bin/env bash
# The rules of the conservation test (docs/TESTING.md), and fixed seeds of it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../conservation_lib.sh"

PYTHONPATH=$ROOT/tests/system TMPDIR=$WORK python3 "$ROOT/tests/conservation/test_rules.py"
# One seed for most of the layouts.
conservation_test "$BUILD" --shorten 0 --jobs 2 --seeds 1308,1313,1321,1325,1332,1336
# A mounted disk hides a node, which the files need after two others have failed.
conservation_test "$BUILD" --shorten 0 --seeds 3 --layouts disks --steps mount_disk_late:1 --verbose | tee "$CASE_DIR/steps"
finds 'mount --bind' "$CASE_DIR/steps"
# A mirror repairs a library that has lost three disks. With a rotten copy, it fills a scratch library.
conservation_test "$BUILD" --shorten 0 --seeds 3 --layouts disks --steps 'repair_three_disks:1 restore_into_scratch:1'
# One recovery after another, of histories with wrong clocks.
conservation_test "$BUILD" --shorten 0 --seeds 3 --layouts disks --steps recover_histories:1
