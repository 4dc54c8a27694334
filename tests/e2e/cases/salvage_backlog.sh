#!/usr/bin/env bash
# Small files pile up while the only store does not answer, so one record of the journal's tail is longer than a usual
# chunk. Salvage brings them all back.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

S3_ENDPOINT='' s3_start
make_bytes "$WORK/posters" $((CHUNK * 3 / 2))
s3_mount
echo first >"$MNT/first"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0 # so there is a copy, and the rest is its tail
kill -STOP "$S3_PID"
split -b "$INLINE" "$WORK/posters" "$MNT/one-"
split -b "$INLINE" "$WORK/posters" "$MNT/two-"
kill -CONT "$S3_PID"
await "$PATIENCE_S" status_is .metadata_copy_lag_ms 0
vs_kill9
force_umount "$MNT"

rm -rf "$DATA/meta"
vs salvage --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/meta" \
    >"$CASE_DIR/salvage.out" || fail "$(tail -n 5 "$CASE_DIR/salvage.out")"
vs_mount
cat "$MNT"/one-* | same "$WORK/posters" -
cat "$MNT"/two-* | same "$WORK/posters" -
