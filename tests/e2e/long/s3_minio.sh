#!/usr/bin/env bash
# The bucket cases on a real MinIO, and its quota and versioning. It uses `minio` from PATH, or installs it with micromamba.
. "$(dirname "$0")/../lib.sh"

minio=$(command -v minio || :)
if [ -z "$minio" ]; then
    command -v micromamba >/dev/null || skip "needs minio or micromamba on PATH"
    prefix=${XDG_CACHE_HOME:-$HOME/.cache}/vstack-minio
    minio=$prefix/bin/minio
    [ -x "$minio" ] || micromamba create -q -y -p "$prefix" -c conda-forge minio-server
fi
. "$(dirname "$0")/../s3_lib.sh"

export S3_ENDPOINT=http://127.0.0.1:$((20000 + RANDOM % 10000))
MINIO_ROOT_USER=testkey MINIO_ROOT_PASSWORD=testsecret MINIO_BROWSER=off MINIO_UPDATE=off HOME=$CASE_DIR \
    setpriv --pdeathsig KILL "$minio" server --address "${S3_ENDPOINT#http://}" "$CASE_DIR/minio" >"$CASE_DIR/minio.out" 2>&1 &

# put PATH [BODY]: a signed request to the S3 or admin API.
put() {
    curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u testkey:testsecret --data-binary "${2:-}" \
        -H "x-amz-content-sha256: $(printf %s "${2:-}" | sha256sum | cut -c 1-64)" \
        -H "Content-MD5: $(printf %s "${2:-}" | openssl md5 -binary | base64)" "$S3_ENDPOINT/$1"
}
set_quota() {
    put "minio/admin/v3/set-bucket-quota?bucket=films" "{\"quota\":$1,\"size\":$1,\"quotatype\":\"hard\"}"
}
await "$PATIENCE_S" put films

CMOCKA_TEST_FILTER='*(s3)' "$BUILD/tests/contract/node/store/test_chunk_store"
for name in s3_mount s3_salvage; do
    CASE_DIR=$CASE_DIR/$name bash "$ROOT/tests/e2e/cases/$name.sh"
done

# ---- a quota -------------------------------------------------------------------------------------

s3_start
s3_mount
make_bytes "$WORK/video" $((2 * CHUNK))
cp "$WORK/video" "$MNT/before"
set_quota $MIB
refute cp "$WORK/video" "$MNT/refused"
finds "No space left on device" "$CASE_DIR/said" || fail "over the quota: $(cat "$CASE_DIR/said")"
await "$PATIENCE_S" status_is '.state == "degraded" and (.advice | contains("XMinioAdminBucketQuotaExceeded"))' true
same "$WORK/video" "$MNT/before"
set_quota $((1024 * 1024 * MIB))
await "$PATIENCE_S" status_is .state ok
await "$PATIENCE_S" cp "$WORK/video" "$MNT/after"

# ---- versioning, and the lifecycle rule of docs/OBJECT_STORES.md ---------------------------------

warns() {
    reported vs doctor "$MNT" | finds "keeps old versions"
}
refute warns
put "films?versioning=" '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
cp "$WORK/video" "$MNT/versioned"
await "$PATIENCE_S" warns
put "films?lifecycle=" '<LifecycleConfiguration><Rule><ID>vstack</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>
<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>
<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration></Rule></LifecycleConfiguration>'
vs_remount
await "$PATIENCE_S" status_is '.nodes[0].unlisted == null' true
refute warns
same "$WORK/video" "$MNT/versioned"
