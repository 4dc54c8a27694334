#!/usr/bin/env bash
# A mount whose only store is a bucket: films are written, played, kept over kill -9, and found again without --disk.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"

s3_start --tls
film=$(make_video mkv)
make_bytes "$WORK/big" $((5 * CHUNK + 12345))

# ---- what is refused says why --------------------------------------------------------------------

vs_refused "needs the address of its object store: --endpoint" --disk "s3://films/$PREFIX" --data "$DATA" "$MNT"
chmod 644 "$KEYS"
vs_refused "chmod 600" --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --data "$DATA" "$MNT"
chmod 600 "$KEYS"
[ -z "$S3_PID" ] || SSL_CERT_FILE='' vs_refused "certificate of the object store .* not trusted.*SSL_CERT_FILE" \
    --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --data "$DATA" "$MNT"
vs_refused "no bucket nothing" --disk "s3://nothing/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --data "$DATA" "$MNT"

# ---- written, read, and what the bucket holds ----------------------------------------------------

s3_mount
finds 'whatever the object store survives' "$CASE_DIR/vstackfs.out" || fail "the first mount says: $(cat "$CASE_DIR/vstackfs.out")"
! tr '\0' '\n' <"/proc/$(vs_pid)/cmdline" | finds testsecret || fail "a key is in the arguments"
cp "$film" "$MNT/inbox/film.mkv"
cp "$WORK/big" "$MNT/big"
await "$PATIENCE_S" exists "$MNT/film.mkv"
same "$film" "$MNT/film.mkv"
same "$WORK/big" "$MNT/big"
equal "the form" "$(vattr "$MNT/big" stored_as)" replicate:1
# What the bucket was asked for is what it costs.
at_least "writes" "$(vs status --cost --json --mount "$MNT" | jq .writes)" 7 # five chunks of `big`, and the film
at_least "stored bytes" "$(vs status --cost --json --mount "$MNT" | jq .stored_bytes)" $((5 * CHUNK))
ffprobe -v error -show_entries format=duration "$MNT/film.mkv" >/dev/null

# ---- the next mounts need no --disk --------------------------------------------------------------

vs_remount
same "$film" "$MNT/film.mkv"
vs_kill9
vs_mount
same "$film" "$MNT/film.mkv"
for i in 1 2 3 4 5; do # seeks
    at=$(((RANDOM * 32768 + RANDOM) % $(stat -c %s "$film")))
    cmp -n 100000 -i "$at" "$film" "$MNT/film.mkv" || fail "$i: other bytes at $at"
done

# ---- a second bucket is a second failure domain --------------------------------------------------

vs node add "s3://films/$PREFIX-2" --endpoint "$ENDPOINT" --credentials "$KEYS" --domain elsewhere --mount "$MNT"
cp "$WORK/big" "$MNT/twice"
equal "the form" "$(vattr "$MNT/twice" stored_as)" replicate:2
same "$WORK/big" "$MNT/twice"

# ---- what is deleted costs nothing any more ------------------------------------------------------

rm "$MNT/film.mkv" "$MNT/big" "$MNT/twice"
vs_umount
! finds -r testsecret "$DATA" "$CASE_DIR/vstackfs.err" || fail "a key was written down"
