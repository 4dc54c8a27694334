#!/usr/bin/env bash
# Tiering moves videos to a bucket, but not the metadata snapshot. One that is in the bucket returns to the disks.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

disks_have_snapshot() {
    reported vs salvage --from="$WORK"/d{1..5} --into "$WORK/meta" --dry-run --json >"$WORK/said" || :
    equal "directories on the disks $1" "$(jq .directories "$WORK/said")" "$2"
}

s3_start
make_bytes "$WORK/video" $((3 * INLINE))
mkdir "$WORK"/d{1..5} "$WORK/away"
vs_mount --disk="$WORK"/d{1..5}
vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT" >/dev/null
mkdir "$MNT/family"
cp "$WORK/video" "$MNT/video"
await "$PATIENCE_S" is_logged
vs redundancy config hot=rs:3+2@disk cold=replicate:1@bucket --mount "$MNT" >/dev/null
is_in_bucket() { [[ $(vs_info "$MNT/video" '.. | .stored_as? // empty') == replicate:1* ]]; }
await "$PATIENCE_S" is_in_bucket # The snapshot has a lower inode number, so its turn came before.
await "$PATIENCE_S" is_settled
stop_logged
disks_have_snapshot "after tiering" 3

# Without a disk, the bucket takes a fragment of the snapshot.
vs_mount
rm "$MNT/video"
vs trash empty --mount "$MNT" >/dev/null
vs_umount
mv "$WORK/d1" "$WORK/away/"
vs_mount
mkdir "$MNT/while down"
await "$PATIENCE_S" is_logged
at_least "fragments in the bucket" "$(vs_status '.nodes[5].fragments')" 1
stop_logged
mv "$WORK/away/d1" "$WORK/"
vs_mount
await "$PATIENCE_S" status_is '.nodes[5].fragments' 0
stop_logged
disks_have_snapshot "after a disk has returned" 4
