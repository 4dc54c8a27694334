#!/usr/bin/env bash
# A film that is open on one mount while the other one removes or rewrites it; the space of what was
# removed is free once nobody has it open.
. "$(dirname "$0")/../cluster_lib.sh"
no_trash "only an open descriptor may keep a removed file, whose space is then freed"

OTHER=$CASE_DIR/other
mkdir -p "$OTHER"
cl_up --metas 1
timeout "$PATIENCE_S" "$VSTACKFS" --cluster "$DATA/cluster.json" --data "$CASE_DIR/other_data" -o cache=8M "$OTHER" \
    >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err"
python3 "$ROOT/tests/e2e/two_mounts_open.py" "$MNT" "$OTHER"

nothing_is_left() {
    [ "$(vs_status .fragment_bytes)" -lt "$MIB" ] # what is left is a copy of the metadata
}
await "$PATIENCE_S" nothing_is_left

# Two cameras on two machines call their films the same.
python3 "$ROOT/tests/e2e/same_name.py" "$MNT" "$OTHER" 50
python3 "$ROOT/tests/e2e/same_name_at_once.py" "$MNT" "$OTHER" 30 --scan
