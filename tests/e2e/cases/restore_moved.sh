#!/usr/bin/env bash
# A restore finds fragments and nodes that have changed since the backup, and garbage collection
# keeps the fragments of a chunk that it has not found yet.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

is_empty() {
    status_is ".nodes[] | select(.id == \"$1\") | .fragments" 0
}

all_intact() {
    same "$WORK/video" "$MNT/a.ts"
    same "$WORK/video" "$MNT/b.ts"
}

make_bytes "$WORK/video" $((CHUNK + 77))
mkdir -p "$WORK"/disks/{1..6} "$WORK/far/away/7"
use_encryption
vs_mount --encrypt "${KEY[@]}" --repair-after 1 --disk="$WORK"/disks/{1..5}
cp "$WORK/video" "$MNT/a.ts"
cp "$WORK/video" "$MNT/b.ts"
await "$PATIENCE_S" is_logged
vs backup "$WORK/backup" --mount "$MNT"

# One video changes its scheme; one disk is replaced; another is drained onto a new one and removed.
vs redundancy set "$MNT/a.ts" replicate:3
await "$PATIENCE_S" is_stored_as "$MNT/a.ts" replicate:3
vs node add "$WORK/disks/6" --mount "$MNT"
vs node drain n1 --mount "$MNT"
await "$PATIENCE_S" is_empty n1
vs node remove n1 --mount "$MNT"
rm -r "$WORK"/disks/1 "$WORK"/disks/2/*
vs node replace n2 "$WORK/disks/2" --mount "$MNT"
await "$PATIENCE_S" is_settled

restore_and_mount "$WORK/backup"
finds 'after the backup: 2$' <"$WORK/said" || fail "restore: $(cat "$WORK/said")"
all_intact
equal "lost chunks" "$(vs_status .chunks_lost)" 0
vs node remove n1 --mount "$MNT"
release_hold
await "$PATIENCE_S" is_settled
all_intact

# Three of the five fragments are out of reach after the next restore. The other two must stay.
vs backup "$WORK/second" --mount "$MNT"
vs redundancy set "$MNT/b.ts" rs:2+2
await "$PATIENCE_S" is_stored_as "$MNT/b.ts" rs:2+2
vs redundancy set "$MNT/b.ts" rs:3+2
await "$PATIENCE_S" is_stored_as "$MNT/b.ts" rs:3+2
stop_logged
mv "$WORK"/disks/{2,3,4} "$WORK/far/away/"
vs restore "$WORK/second" --data "$DATA" --set-aside
vs_mount "${KEY[@]}"
refute cmp -s "$WORK/video" "$MNT/b.ts"
release_hold
vs_umount
refute vs restore "$WORK/second" --data "$DATA" --set-aside --disk "$WORK/far/away/7" # no node
vs restore "$WORK/second" --data "$DATA" --set-aside --disk "$WORK/far/away/3"
vs_mount "${KEY[@]}"
same "$WORK/video" "$MNT/b.ts" # from n3, n5 and n6
