#!/usr/bin/env bash
# A run that lists its bucket waits for the end of the listing, and copies again what the bucket has lost. A large bucket is listed once a week.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the run mounts in a namespace of its own"
[ -z "${S3_ENDPOINT:-}" ] || skip "it deletes files of tests/support/s3_server.py"

s3_start
home=$CASE_DIR/home
access=(--endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key")
(umask 077 && echo 'a passphrase' >"$WORK/key")
make_bytes "$WORK/film" "$MIB"

lose_film() {
    find "$CASE_DIR/s3/films" -type f -size +1000k -print -delete | finds chunk
}

# A stop that has to leave deletions to the next start is not clean.
stops_clean() {
    mirror 0 .copied 0 "$home" "$bucket"
    compgen -G "$home.data/mirrors/*/data/clean"
}

echo "== each run lists a small bucket"
bucket=s3://films/$PREFIX-small
new_library "$home"
cp "$WORK/film" "$home"
mirror 0 .copied 1 "$home" "$bucket" "${access[@]}"
lose_film
mirror 3 '[.complete, .copied, (.damaged[].path | sub(".*/"; ""))]' '[true,1,"film"]' "$home" "$bucket"
mirror 0 .copied 0 "$home" "$bucket"
new_library "$home"
mirror 0 .restore.copied 1 --restore "$bucket" "$home" "${access[@]}"
same "$WORK/film" "$home/film"
find "$CASE_DIR/s3/films" -type f -size +1000k -delete

echo "== a large bucket is not listed in the week after an audit"
bucket=s3://films/$PREFIX-large
new_library "$home"
cp "$WORK/film" "$home"
head -c $((510 * 100)) "$WORK/film" | split -b 100 - "$home/part-"
mirror 0 .copied 511 "$home" "$bucket" "${access[@]}"
await "$PATIENCE_S" stops_clean
lose_film
mark=$(echo "$home".data/mirrors/*/data/clean)
cp "$mark" "$WORK/mark"
mirror 0 '[.copied, .damaged]' '[0,[]]' "$home" "$bucket"

echo "== after that week, the run waits for the listing, however slow it is"
sed "s/^audited .*/audited $((EPOCHSECONDS - 8 * 86400))/" "$WORK/mark" >"$mark"
s3_faults '{"list_delay_ms": 3000}'
mirror 3 '[.complete, .copied, (.damaged[].path | sub(".*/"; ""))]' '[true,1,"film"]' "$home" "$bucket"
s3_faults '{}'
find "$CASE_DIR/s3/films" -type f -size +1000k | finds chunk
MNT=$home DATA=$home.data vs_umount
