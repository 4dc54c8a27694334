#!/usr/bin/env bash
# A run to a bucket is complete only if the bucket alone can restore each file. A lost object does not cost the other files.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the run mounts in a namespace of its own"
[ -z "${S3_ENDPOINT:-}" ] || skip "it needs the faults of tests/support/s3_server.py"

s3_start
home=$CASE_DIR/home bucket=s3://films/$PREFIX
access=(--endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key")
(umask 077 && echo 'a passphrase' >"$WORK/key")
make_bytes "$WORK/large" "$MIB"
make_bytes "$WORK/small" 100000
new_library "$home"
cp "$WORK/large" "$home"
mirror 0 .copied 1 "$home" "$bucket" "${access[@]}"

echo "== the bucket takes the chunks of a file, and refuses their list"
cp "$WORK/small" "$home"
s3_faults "{\"full_for\": \"$SEGMENT_KEYS\"}"
mirror 1 '[.complete, .copied]' '[false,0]' "$home" "$bucket"
s3_faults '{}'
mirror 0 '[.complete, .copied]' '[true,1]' "$home" "$bucket"

echo "== the bucket has lost all lists, also that with the keys; --verify makes the files restorable again"
find "$CASE_DIR/s3/films" -regextype egrep -regex ".*${SEGMENT_KEYS//\//%2F}.*" -delete
mirror 3 '[.copied, (.damaged | length)]' '[2,2]' --verify "$home" "$bucket"
new_library "$home"
mirror 0 .restore.copied 2 --restore --force "$bucket" "$home" "${access[@]}" # The run's own records stay lost.
same "$WORK/large" "$home/large"

echo "== the bucket has lost a chunk, and the machine is gone"
find "$CASE_DIR/s3/films" -type f -size +1000k -print -delete | finds chunk
new_library "$home"
vs_refused 'LOST: large: ' mirror --restore "$bucket" "$home" "${access[@]}"
vs_refused 'add --force' mirror --restore "$bucket" "$home" "${access[@]}"
mirror 1 .restore.copied 1 --restore --force "$bucket" "$home" "${access[@]}"
finds 'LOST: large: ' <"$WORK/warnings"
same "$WORK/small" "$home/small"
absent "$home/large"
MNT=$home DATA=$home.data vs_umount

echo "== a library in a bucket stores no file without its list either"
PREFIX=$PREFIX-library s3_mount
s3_faults "{\"full_for\": \"$SEGMENT_KEYS\"}"
refute cp "$WORK/small" "$MNT/refused"
tail -n 1 "$CASE_DIR/said" | finds 'No space left'
s3_faults '{}'
