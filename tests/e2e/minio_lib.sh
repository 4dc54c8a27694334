# shellcheck shell=bash
# A real MinIO on loopback, at $S3_ENDPOINT. It uses `minio` from PATH, or installs it with micromamba. Source it after lib.sh.

minio=$("$ROOT/tests/support/minio_path.sh") || { [ $? -ne 77 ] || skip "MinIO is missing"; fail "MinIO cannot be installed"; }
# shellcheck source=tests/e2e/s3_lib.sh
. "$(dirname "$0")/../s3_lib.sh"

export S3_ENDPOINT=http://127.0.0.1:$((20000 + RANDOM % 10000))
MINIO_ROOT_USER=testkey MINIO_ROOT_PASSWORD=testsecret MINIO_BROWSER=off MINIO_UPDATE=off HOME=$CASE_DIR \
    setpriv --pdeathsig KILL "$minio" server --address "${S3_ENDPOINT#http://}" "$CASE_DIR/minio" >"$CASE_DIR/minio.out" 2>&1 &

# put PATH [BODY [CURL_OPTION...]]: a signed request to the S3 or admin API.
put() {
    curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u testkey:testsecret --data-binary "${2:-}" \
        -H "x-amz-content-sha256: $(printf %s "${2:-}" | sha256sum | cut -c 1-64)" \
        -H "Content-MD5: $(printf %s "${2:-}" | openssl md5 -binary | base64)" "${@:3}" "$S3_ENDPOINT/$1"
}
