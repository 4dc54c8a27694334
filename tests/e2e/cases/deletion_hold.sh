#!/usr/bin/env bash
# During a deletion hold, a drain only copies and a conversion waits. Each command says so, and
# both finish by themselves after gc --yes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

make_bytes "$WORK/video" $((3 * INLINE))
mkdir -p "$WORK"/disks/{1..6}
vs_mount --disk="$WORK"/disks/{1..5}
cp "$WORK/video" "$MNT/a.ts"
cp "$WORK/video" "$MNT/b.ts"
await_full_redundancy
vs backup "$WORK/backup" --mount "$MNT"
restore_and_mount "$WORK/backup"

vs node add "$WORK/disks/6" --mount "$MNT"
before=$(fragments_on n1)
names_hold redundancy set "$MNT/a.ts" replicate:3
names_hold node drain n1 --mount "$MNT"
names_hold node drain n1 --wait --mount "$MNT"
at_least "fragments on the draining node" "$(fragments_on n1)" "$before"
at_least "fragments copied to the new node" "$(fragments_on n6)" 2
is_stored_as "$MNT/a.ts" rs:3+2
names_hold node remove n1 --mount "$MNT"
names_hold df --mount "$MNT"
names_hold trash empty --mount "$MNT"
await "$PATIENCE_S" advice_matches "drains cannot finish.*conversion waits"
names_hold status --mount "$MNT"
finds "drain n1 is blocked" <"$WORK/said"

release_as_advised() {
    paste_remedy deletion_hold 'vstackfs gc' | finds 'vstackfs gc --yes.* releases the hold'
    release_hold
}
cured_by deletion_hold release_as_advised
vs node drain n1 --wait --mount "$MNT"
vs node remove n1 --mount "$MNT"
await "$PATIENCE_S" is_stored_as "$MNT/a.ts" replicate:3
vs_remount
same "$WORK/video" "$MNT/a.ts"
same "$WORK/video" "$MNT/b.ts"
