#!/usr/bin/env bash
# A bucket accepts the chunks of a new metadata snapshot, and then reaches its quota. It refuses the segment copy, which has the keys.
# The previous snapshot must stay, or the loss of the machine would leave the whole bucket unreadable.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

lose_machine_and_recover() {
    vs_kill9
    rm -r "$DATA"
    s3_faults '{}'
    vs recover --yes --force --data "$DATA" --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" "$@"
    s3_mount "$@"
    same "$WORK/video" "$MNT/a.ts"
}

# has_tried_snapshot PID_OF_KEY_ADD
has_tried_snapshot() {
    grep -q 'metadata snapshot on the nodes: .* retrying' "$DATA/vstackfs.log" || ! kill -0 "$1"
}

add_key_while_refused() {
    s3_faults "{\"full_for\": \"$SEGMENT_KEYS\"}"
    "$VSTACKFS" key add "${KEY[@]}" --new-key-file "$1" --mount "$MNT" &
    adding=$!
    await "$PATIENCE_S" has_tried_snapshot $adding
}

use_encryption
(umask 077 && echo 'a second passphrase' >"$WORK/second" && echo 'a third passphrase' >"$WORK/third")
make_bytes "$WORK/video" $((3 * INLINE))
s3_start
s3_mount --encrypt "${KEY[@]}"
cp "$WORK/video" "$MNT/a.ts"
await "$PATIENCE_S" is_logged

echo "== the previous snapshot stays"
add_key_while_refused "$WORK/second"
kill $adding || fail "key add has not waited for the nodes"
refute wait $adding
lose_machine_and_recover "${KEY[@]}"
release_hold

echo "== the new one is written when the bucket has space again"
add_key_while_refused "$WORK/third"
s3_faults '{}'
wait $adding
await "$PATIENCE_S" has_no_orphans
lose_machine_and_recover --key-file "$WORK/third"
vs_umount
