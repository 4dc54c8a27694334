#!/usr/bin/env bash
# A copy of the metadata that lacks a change is refused, and changes nothing on the nodes. Sound metadata is never refused.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../fence_lib.sh"

DISKS=()
for n in 1 2 3 4 5 6 7; do
    mkdir "$WORK/disk$n"
    DISKS+=(--disk "$WORK/disk$n")
done

copy_metadata() { # NAME
    await "$PATIENCE_S" is_logged
    copy_frozen "$DATA" "$WORK/$1" "$(vs_worker_pid)"
}

# is_refused NAME: that copy is refused, also a second time and for systemd, and the current metadata then mounts.
is_refused() {
    local code=0
    stop_logged
    node_data "$WORK"/disk? >"$WORK/before"
    swap_in "$WORK/$1" "$DATA"
    vs_refused "older than node n[1-7].*vstackfs recover --data $DATA" --data "$DATA" "$MNT"
    NOTIFY_SOCKET=$WORK/systemd timeout "$PATIENCE_S" "$VSTACKFS" -f --data "$DATA" "$MNT" 2>"$WORK/said" || code=$?
    equal "exit status under systemd" $code 78
    node_data "$WORK"/disk? | diff "$WORK/before" -
    swap_back "$DATA"
    vs_mount
    has_no_hold
}

make_bytes "$WORK/video" $((3 * CHUNK + 1))
vs_mount "${DISKS[@]}"
echo notes >"$MNT/notes"

echo "== only a node with the snapshot proves that the metadata is current"
await "$PATIENCE_S" is_logged
mapfile -t HOMES < <(vs_status '.nodes[] | select(.fragments > 0) | .path')
equal "nodes with the snapshot" ${#HOMES[@]} 5
vs_umount
for home in "${HOMES[@]}"; do mv "$home" "$home.away"; done
vs_mount
equal "notes" "$(cat "$MNT/notes")" notes
expect_errno EROFS mkdir "$MNT/folder"
advice_matches 'read-only'
return_homes() { for home in "${HOMES[@]}"; do mv "$home.away" "$home"; done; }
cured_by metadata_unconfirmed return_homes
await "$PATIENCE_S" mkdir "$MNT/folder"
await "$PATIENCE_S" status_is .state ok

echo "== a rename is the only change after the copy"
copy_metadata "before the rename"
mv "$MNT/notes" "$MNT/renamed"
is_refused "before the rename"

echo "== the copy is from the middle of an upload"
mkfifo "$WORK/go"
{
    head -c $((2 * CHUNK + 1)) "$WORK/video"
    read -r <"$WORK/go"
    tail -c $CHUNK "$WORK/video"
} | dd of="$MNT/video" bs=1M status=none &
await "$PATIENCE_S" status_is "[.nodes[].fragment_bytes] | add > 2 * $CHUNK" true
copy_metadata "during the upload"
echo >"$WORK/go"
wait $!
is_refused "during the upload"
same "$WORK/video" "$MNT/video"

echo "== a copy that lacks no change is the library"
copy_metadata unchanged
vs_umount
swap_in "$WORK/unchanged" "$DATA"
vs_mount
echo more >"$MNT/more"

echo "== a crash, and a disk that is rolled back"
vs_kill9
cp -a "${HOMES[0]}" "$WORK/old disk"
vs_mount
cp "$WORK/video" "$MNT/second"
vs_kill9
swap_in "$WORK/old disk" "${HOMES[0]}"
vs_mount
same "$WORK/video" "$MNT/second"
mkdir "$MNT/after the crash"
has_no_hold

echo "== the nodes with the snapshot are gone for good"
vs_umount
DATA=$CASE_DIR/second
rm -r "$WORK"/disk?/*
vs_mount "${DISKS[@]}"
echo notes >"$MNT/notes"
await "$PATIENCE_S" is_logged
mapfile -t HOMES < <(vs_status '.nodes[] | select(.fragments > 0) | .path')
mapfile -t IDS < <(vs_status '.nodes[] | select(.fragments > 0) | .id')
vs_umount
rm -r "${HOMES[@]}"
cp -a "$DATA" "$WORK/unconfirmed"
vs recover --yes --data "$DATA" | finds -- 'mounts read-only.*--keep'
vs recover --yes --keep --data "$DATA" >"$WORK/said"
swap_in "$WORK/unconfirmed" "$DATA"
vs_mount
for id in "${IDS[@]}"; do
    expect_errno EROFS mkdir "$MNT/folder"
    vs node remove "$id" --mount "$MNT" >"$WORK/said"
done
mkdir "$MNT/folder"
vs_umount
swap_back "$DATA"
vs_mount
equal "notes" "$(cat "$MNT/notes")" notes
mkdir "$MNT/folder"
