#!/usr/bin/env bash
# A start continues the metadata log on the nodes: it writes no snapshot, and four renames cost less than 1 MB. Salvage finds
# the changes of all runs, also of one that has crashed. FILES=10000: with more files.
. "$(dirname "$0")/../cluster_lib.sh"

log_is_written() { status_is .metadata_copy_lag_ms 0; }
# The bytes that were ever appended on the nodes.
written_bytes() { python3 -c '
import pathlib, sys
print(sum(len(p.read_bytes().rstrip(b"\0")) for p in pathlib.Path(sys.argv[1]).rglob("sb-*.dat")))' "$DATA/nodes"; }
# The size of the nodes does not show a new snapshot once the old one is deleted.
snapshot_time() { vs salvage --json --dry-run --from "$DATA" --into "$WORK/unused" | jq -e .copy_made_s; }

rename_twice() { # FROM TO
    mv "$MNT/$1" "$MNT/between"
    mv "$MNT/between" "$MNT/$2"
    await "$PATIENCE_S" log_is_written
}

# check_restarts START STOP CRASH
check_restarts() {
    local before snapshot
    mkdir "$MNT/files"
    split -a 6 -b $((2000000 / ${FILES:-40})) "$WORK/bytes" "$MNT/files/"
    echo video >"$MNT/0"
    run_workers # A new leader records the disks. If the mount has stopped by then, their effects are lost.
    await "$PATIENCE_S" log_is_written
    $2
    before=$(written_bytes) snapshot=$(snapshot_time)
    $1
    rename_twice 0 1
    $2
    $1 # Nothing changes in this run.
    await "$PATIENCE_S" log_is_written
    $2
    $1
    rename_twice 1 2
    $2
    equal "the snapshot after three starts" "$(snapshot_time)" "$snapshot"
    at_most "bytes for three starts and four renames" $(($(written_bytes) - before)) 1000000

    # A crash loses the effects of the last entries, so a snapshot follows it.
    $1
    mv "$MNT/2" "$MNT/3" # The log may not get this before the crash.
    $3
    $1
    rename_twice 3 4
    $2
}

crash() {
    vs_kill9
    umount -l "$MNT"
}

salvage() {
    rm -r "$DATA/meta"
    vs salvage --from "$DATA" --into "$DATA/meta" >>"$CASE_DIR/said"
}

make_bytes "$WORK/bytes" 2000000
vs_mount
check_restarts vs_mount vs_umount crash
mv "$DATA"/nodes/n[25] "$WORK/"
salvage
mv "$WORK"/n[25] "$DATA/nodes/"
vs_mount
equal "the renamed file" "$(cat "$MNT/4")" video
cat "$MNT"/files/* | cmp - "$WORK/bytes"

# ---- after a salvage the slots are used again, so the old log must not continue ----
rename_twice 4 5
vs_umount
salvage
vs_mount
exists "$MNT/5"
vs_umount

# ---- a cluster ----
DATA=$CASE_DIR/cluster
cl_up --metas 1
check_restarts cl_up cl_down cl_kill9_all
