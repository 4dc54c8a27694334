#!/usr/bin/env bash
# The fence refuses no library of version 1.0, even after a drill with that version. It does refuse a copy from before the upgrade.
# limit: 3600
. "$(dirname "$0")/../releases_lib.sh"
. "$(dirname "$0")/../fence_lib.sh"

use_release d29d0aa7

for shape in embedded cluster; do
    echo "== $shape"
    DATA=$CASE_DIR/$shape METADATA=$CASE_DIR/$shape/meta
    [ $shape = embedded ] || METADATA=$DATA/metas
    start() { if [ $shape = embedded ]; then vs_mount; else cl_up; fi; }
    stop() {
        await "$PATIENCE_S" is_logged
        if [ $shape = embedded ]; then vs_umount; else cl_down; fi
    }

    VSTACKFS=$OLD/vstackfs
    start
    echo notes >"$MNT/notes"
    vs backup "$WORK/$shape.backup" --mount "$MNT"
    stop
    cp -a "$METADATA" "$WORK/$shape.before"
    mv "$METADATA" "$WORK/current"
    if [ $shape = embedded ]; then
        vs restore "$WORK/$shape.backup" --data "$DATA"
    else
        for id in 1 2 3; do vs restore "$WORK/$shape.backup" --into "$METADATA/$id" --id $id; done
    fi
    start
    await_snapshot_time
    stop
    swap_back "$METADATA"

    # shellcheck disable=SC2034  # for lib.sh
    VSTACKFS=$NEW/vstackfs
    start
    await "$PATIENCE_S" status_is '.brake | test("drill")' true
    echo more >"$MNT/more"
    release_hold
    stop
    start
    has_no_hold
    equal "the files" "$(cat "$MNT/notes" "$MNT/more")" $'notes\nmore'
    stop

    swap_in "$WORK/$shape.before" "$METADATA"
    if [ $shape = embedded ]; then
        vs_refused 'vstackfs recover' --data "$DATA" "$MNT"
    else
        vs_refused 'vstackfs recover' up --dir "$DATA" "$MNT"
        cl_down
    fi
    rm -r "$WORK/current"
done
