#!/usr/bin/env bash
# Errors of a bucket that still responds: each degrades the verdict with the server's code, until its cause is gone. The
# bucket is reached through a proxy.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
no_trash "a deletion must reach the bucket"

s3_start
[ -n "$S3_PID" ] || skip "this injects faults; run it without S3_ENDPOINT"
make_bytes "$WORK/video" 300000

# Nothing listens at the endpoint; the server is also the proxy.
s3_faults '{"versioned":true}'
proxy=$ENDPOINT
http_proxy=$proxy ENDPOINT=http://127.0.0.1:1 s3_mount
cp "$WORK/video" "$MNT/video"
at_least "requests through the proxy" "$(curl -sf "$ENDPOINT/-/counts" | jq .proxied)" 1

is_degraded_by() {
    status_is ".state + \" \" + (.advice | contains(\"$1\") | tostring)" "degraded true" && finds -F "$1" "$DATA/vstackfs.log"
}
recovers() {
    s3_faults '{}'
    await "$PATIENCE_S" status_is .state ok
}
doctor_says() {
    reported vs doctor "$MNT" | finds "$1"
}
await "$PATIENCE_S" doctor_says "keeps old versions"

s3_faults '{"quota":100000}'
for name in first second; do
    refute cp "$WORK/video" "$MNT/$name"
    tail -n 1 "$CASE_DIR/said" | finds "No space left on device" || fail "over the quota: $(cat "$CASE_DIR/said")"
done
await "$PATIENCE_S" is_degraded_by XMinioAdminBucketQuotaExceeded
recovers

s3_faults '{"refuse_put":[400,"InvalidRequest","This bucket is frozen"]}'
refute cp "$WORK/video" "$MNT/refused"
await "$PATIENCE_S" is_degraded_by 'This bucket is frozen'
recovers

s3_faults '{"object_lock":true}'
cp "$WORK/video" "$MNT/locked"
status_is .state ok

s3_faults '{"archived":true}'
refute reported vs safe "$MNT/video" >"$WORK/out"
finds "cannot be read" "$WORK/out"
await "$PATIENCE_S" is_degraded_by InvalidObjectState
reported vs fsck "$MNT/video" | finds "cannot be read until"
recovers
vs safe "$MNT/video" --original "$WORK/video"

s3_faults '{"empty_pages":2}'
vs fsck "$MNT/video"

s3_faults '{"keep":"AccessDenied"}'
rm "$MNT/video"
await "$PATIENCE_S" is_degraded_by AccessDenied
recovers
