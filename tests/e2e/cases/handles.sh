#!/bin/bash
# File handles, as NFS servers keep them for their clients, stand for the same file or folder after a remount and on
# another mount of the cluster; that of a removed one is stale for ever.
. "$(dirname "$0")/../cluster_lib.sh"
need_root "only root may open a file by its handle"

OTHER=$CASE_DIR/other

save() { "$ROOT/tests/e2e/handles.py" save "$MNT/$1" "$WORK/handle.${1//\//_}"; }
opened() { "$ROOT/tests/e2e/handles.py" open "${2:-$MNT}" "$WORK/handle.${1//\//_}"; }

# all_are_opened MOUNT
all_are_opened() {
    equal "film by its handle" "$(opened Shows/One/film "$1")" "file $film"
    equal "small file by its handle" "$(opened small "$1")" "file $small"
    equal "folder by its handle" "$(opened Shows/One "$1")" "dir film"
    equal "folder of the root by its handle" "$(opened Shows "$1")" "dir One"
    equal "folder of the inbox by its handle" "$(opened inbox/Shows "$1")" "dir half.part"
    equal "removed file by its handle" "$(opened removed "$1")" ESTALE
    equal "removed folder by its handle" "$(opened gone "$1")" ESTALE
}

make_material() {
    local name
    make_bytes "$WORK/film" $((2 * CHUNK + 100))
    echo small >"$WORK/small"
    film=$(sha256_of "$WORK/film") small=$(sha256_of "$WORK/small")
    mkdir -p "$MNT/Shows/One" "$MNT/gone" "$MNT/inbox/Shows"
    cp "$WORK/film" "$MNT/Shows/One/film"
    cp "$WORK/small" "$MNT/small"
    echo half >"$MNT/inbox/Shows/half.part" # an empty folder there would go
    cp "$WORK/small" "$MNT/removed"
    for name in Shows Shows/One Shows/One/film small removed gone inbox/Shows; do save "$name"; done
    rm "$MNT/removed"
    rmdir "$MNT/gone"
    for name in {1..20}; do # takes no number again
        cp "$WORK/film" "$MNT/new.$name"
        mkdir "$MNT/new_folder.$name"
    done
}

vs_mount
make_material
all_are_opened "$MNT"
vs_remount
all_are_opened "$MNT"
"$ROOT/tests/e2e/handles.py" into "$MNT" "$WORK/handle.inbox_Shows" from_a_handle <"$WORK/film"
await "$PATIENCE_S" cmp "$WORK/film" "$MNT/Shows/from_a_handle"
vs_umount
rm -rf "$DATA"

cl_up --nodes 5 --metas 1
cl_mount "$OTHER"
make_material
all_are_opened "$OTHER"
"$ROOT/tests/e2e/handles.py" into "$OTHER" "$WORK/handle.inbox_Shows" from_a_handle <"$WORK/film"
await "$PATIENCE_S" cmp "$WORK/film" "$MNT/Shows/from_a_handle"
save small
"$ROOT/tests/e2e/handles.py" open "$OTHER" "$WORK/handle.small" >"$CASE_DIR/said" # its kernel knows it now
rm "$MNT/small"
await "$PATIENCE_S" [ ! -e "$OTHER/small" ]
equal "a file that another mount has removed" "$(opened small "$OTHER")" ESTALE
"$VSTACKFS" umount "$OTHER"
cl_down
