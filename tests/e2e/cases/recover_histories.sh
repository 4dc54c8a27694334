#!/usr/bin/env bash
# A cluster without runs, as version 1.1 wrote it, was recovered, rolled back to older metadata, and changed. Its nodes must give the
# files of all three histories, whichever blocks of session numbers those have (tests/released/make_histories.sh).
. "$(dirname "$0")/../recover_lib.sh"

recovers() { # SAMPLE FOLDER...
    local name
    echo "== $1"
    rm -rf "$DATA"
    mv "histories/$1" "$DATA"
    vs_refused 'add --yes' recover --data "$DATA" --disk "$DATA"
    recover --yes --data "$DATA" --disk "$DATA"
    mount_as_advised
    for name in first second third; do same video "$MNT/$name"; done
    for name in "after the rollback" "${@:2}"; do exists "$MNT/$name"; done
    vs_umount
}

seq -f %063.0f 10000 >video
python3 -c 'import sys, tarfile; tarfile.open(sys.argv[1]).extractall()' "$ROOT/tests/released/0dce9303/histories.tar.xz"
recovers late_raise "before the raise" "after the raise"
for id in 1 2 3; do recovers shared_block_$id "only in the log"; done
recovers skipped_block
