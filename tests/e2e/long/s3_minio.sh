#!/usr/bin/env bash
# The bucket cases on a real MinIO, and its quota, versioning and Object Lock. It uses `minio` from PATH, or installs it with micromamba.
# network: it may install MinIO
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../minio_lib.sh"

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

# ---- versioning, and the lifecycle rule of docs/guide/OBJECT_STORES.md ---------------------------------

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
vs_umount

# ---- Object Lock with a default retention ------------------------------------------------------------

put locked '' -H 'x-amz-bucket-object-lock-enabled: true'
put "locked?object-lock=" '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
DATA=$CASE_DIR/locked
vs_mount --disk s3://locked/library --endpoint "$ENDPOINT" --credentials "$KEYS"
cp "$WORK/video" "$MNT/kept"
cp "$WORK/video" "$MNT/deleted"
await "$PATIENCE_S" warns
stored=$(vs_status '.nodes[0].fragment_bytes')
rm "$MNT/deleted"
vs trash empty --mount "$MNT"
await "$PATIENCE_S" status_is ".nodes[0].fragment_bytes < $stored - $CHUNK" true
vs_remount
same "$WORK/video" "$MNT/kept"
await "$PATIENCE_S" status_is .state ok
