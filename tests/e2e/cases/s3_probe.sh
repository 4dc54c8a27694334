#!/usr/bin/env bash
# ffprobe of a film in a bucket costs two requests, since a probe chunk has all that it reads. That chunk is salvaged and
# deleted with its film, and no film needs it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
no_trash "it counts the objects that deletions free"

new_reads() { curl -sSf "$ENDPOINT/-/reads"; }
is_described() { [ "$(vs_info "$1" .probe_ranges)" -gt 0 ]; }
probe() { ffprobe -v error -show_streams "$1"; }
# objects_of INODE: the files of the object store whose notes have this number (docs/FORMAT.md).
objects_of() {
    python3 - "$1" "$CASE_DIR"/s3/films/*chunk* <<'PY'
import base64, json, sys
for path in sys.argv[2:]:
    try:
        about = base64.b64decode(json.loads(open(path, "rb").readline())["x-amz-meta-vstack"])
    except FileNotFoundError:  # the mount deletes old metadata snapshots and logs at any time
        continue
    if int.from_bytes(about[73:81], "little") == int(sys.argv[1]):
        print(path)
PY
}
probe_chunks_are() { [ "$(objects_of 5 | wc -l)" = "$1" ]; }
# costs_two CONTAINER: a prefetch for an earlier file may reach the bucket late, so objects in $WORK/earlier do not count.
# Nor do the one-byte reads by which background jobs get an object's headers.
costs_two() {
    local count
    new_reads >"$WORK/reads"
    probe "$MNT/$1" >"$WORK/said"
    new_reads >"$WORK/reads"
    echo "$1: its probe chunk has $(vs_info "$MNT/$1" .probe_chunk_bytes) bytes; requests:"
    cat "$WORK/reads"
    count=$(grep -v ' bytes=0-0$' "$WORK/reads" | grep -cvFf "$WORK/earlier")
    at_most "requests for $1" "$count" 2
    timely at_most "all requests during the probe of $1" "$(wc -l <"$WORK/reads")" 2
    same "$(make_video "$1")" "$MNT/$1" # the kernel has kept what ffprobe read
}

S3_ENDPOINT='' s3_start
s3_mount
for c in "${CONTAINERS[@]}"; do cp "$(make_video "$c")" "$MNT/$c"; done
for c in "${CONTAINERS[@]}"; do await "$PATIENCE_S" is_described "$MNT/$c"; done
vs_remount
: >"$WORK/earlier"
for c in "${CONTAINERS[@]}"; do
    costs_two "$c"
    objects_of "$(vs_info "$MNT/$c" .inode)" >>"$WORK/earlier"
done
: >"$WORK/earlier"

# ---- films that are deleted or replaced leave none behind ----------------------------------------

echo "no film" >"$MNT/ts"
find "$MNT" -maxdepth 1 -type f ! -name mp4frag ! -name ts -delete
await "$PATIENCE_S" probe_chunks_are 1
vs_umount

# ---- a lost one costs requests, until `status` has noticed it -------------------------------------

rm "$(objects_of 5)"
vs_mount
equal "what ffprobe says" "$(probe "$MNT/mp4frag")" "$(probe "$(make_video mp4frag)")"
same "$(make_video mp4frag)" "$MNT/mp4frag"
is_healthy() { vs status --mount "$MNT" && probe_chunks_are 1; }
await "$PATIENCE_S" is_healthy
vs_umount

# ---- salvage finds it ----------------------------------------------------------------------------

rm -rf "$DATA/meta"
vs salvage --from "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --into "$DATA/meta" >"$CASE_DIR/said"
vs_mount
costs_two mp4frag
vs_umount

# ---- in an encrypted store it stays on the disks with its film, and follows it into the bucket -----

rm -rf "$DATA"
(umask 077 && make_bytes "$WORK/key" 32)
vs_mount --encrypt --key-file "$WORK/key"
vs node add "s3://films/mixed" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT" >"$CASE_DIR/said"
vs redundancy set "$MNT" rs:3+2@disk
cp "$(make_video mp4last)" "$MNT/mp4last"
await "$PATIENCE_S" is_described "$MNT/mp4last"
large_objects_are() { [ "$(find "$CASE_DIR/s3/films" -name 'mixed*' -size +32k | wc -l)" = "$1" ]; }
large_objects_are 0 || fail "the bucket has a part of a film that belongs onto disks"
vs redundancy set "$MNT" replicate:1@bucket
await 90 large_objects_are $(($(vs_info "$MNT/mp4last" .chunks) + 1))
finally_is .repair.state idle
vs_remount --key-file "$WORK/key" -o read-policy=naive # no store is asked only to measure it
costs_two mp4last
