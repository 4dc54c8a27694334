#!/usr/bin/env bash
# The machine is lost. A new one with the keys finds the whole library in the bucket.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

s3_start
make_bytes "$WORK/big" $((3 * CHUNK + 12345))
s3_mount
mkdir -p "$MNT/Series/Season 1"
cp "$WORK/big" "$MNT/Series/Season 1/one.ts"
echo "a sentence" >"$MNT/Series/tvshow.nfo"
mv "$MNT/Series/Season 1/one.ts" "$MNT/Series/Season 1/two.ts"
fingerprint "$MNT" >"$WORK/before"
vs_umount
rm -rf "$DATA"

# A mount does not begin anew over the films that are there.
vs_refused "vstackfs recover --data" --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --data "$DATA" "$MNT"
rm -rf "$DATA"

# A bad target is reported before the bucket is contacted: no server listens at this endpoint. Missing parents are created.
vs_refused "before/meta: Not a directory" salvage --from "s3://films/$PREFIX" --endpoint http://127.0.0.1:1 --credentials "$KEYS" \
    --into "$WORK/before/meta"
vs salvage --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/deep/meta/" --dry-run >/dev/null
absent "$DATA"
[ -z "$S3_PID" ] || s3_faults '{"empty_pages":2}'
objects_asked() {
    vs salvage --json --dry-run --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/meta" "$@" | jq .records_read
}
at_most "the objects that are asked for after a listing" "$(objects_asked)" $(($(objects_asked --full) - 3))
vs salvage --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/meta" \
    >"$CASE_DIR/salvage.out" || fail "$(tail -n 5 "$CASE_DIR/salvage.out" "$CASE_DIR/vstackfs.err")"
vs_mount
fingerprint "$MNT" >"$WORK/after"
cmp "$WORK/before" "$WORK/after" || fail "$(diff "$WORK/before" "$WORK/after")"
cp "$WORK/big" "$MNT/new"
same "$WORK/big" "$MNT/new"
