# shellcheck shell=bash
# An object store for the cases: tests/support/s3_server.py, or the one that $S3_ENDPOINT names. If that is of
# tests/support/ceph.sh, $S3_CEPH is its folder, and it can be killed, too.
#
#   . "$(dirname "$0")/../s3_lib.sh"      after lib.sh
#   s3_start [--tls]          sets $ENDPOINT and $KEYS; a bucket `films` is there; $PREFIX is free in it
#   s3_kill  s3_start         what it has acknowledged is there again
#   s3_faults JSON            replaces the faults of tests/support/s3_server.py

# Buckets honour the proxy variables, and the server is on this machine.
unset http_proxy https_proxy HTTPS_PROXY all_proxy ALL_PROXY no_proxy NO_PROXY
KEYS=$CASE_DIR/keys
PREFIX=$CASE-$$
S3_PID=
# shellcheck disable=SC2034  # for the fault full_for
SEGMENT_KEYS='/chunk/.{28}02'

s3_start() {
    if [ -n "${S3_ENDPOINT:-}" ]; then
        ENDPOINT=$S3_ENDPOINT
        [ -z "${S3_CEPH:-}" ] || curl -s -o "$CASE_DIR/said" "$ENDPOINT" ||
            "$ROOT/tests/support/ceph.sh" start "$S3_CEPH" "${ENDPOINT##*:}"
    else
        mkdir -p "$CASE_DIR/s3"
        : >"$CASE_DIR/s3.out"
        if [ "${1:-}" = --tls ]; then
            "$VSTACKFS" web-cert "$CASE_DIR/s3.tls" 127.0.0.1 >>"$CASE_DIR/said"
            set -- --tls "$CASE_DIR/s3.tls"
            export SSL_CERT_FILE=$CASE_DIR/s3.tls/fullchain.pem
        fi
        setpriv --pdeathsig KILL "$ROOT/tests/support/s3_server.py" --id s3 --listen "127.0.0.1:${S3_PORT:-0}" --data "$CASE_DIR/s3" "$@" \
            >"$CASE_DIR/s3.out" 2>>"$CASE_DIR/s3.err" &
        S3_PID=$!
        await "$PATIENCE_S" grep ready "$CASE_DIR/s3.out"
        S3_PORT=$(sed 's/.*://' "$CASE_DIR/s3.out")
        ENDPOINT=http${1:+s}://127.0.0.1:$S3_PORT
    fi
    printf '[default]\naws_access_key_id = testkey\naws_secret_access_key = testsecret\n' >"$KEYS"
    chmod 600 "$KEYS"
}

s3_kill() {
    if [ -n "${S3_CEPH:-}" ]; then
        "$ROOT/tests/support/ceph.sh" kill "$S3_CEPH"
    elif [ -n "$S3_PID" ]; then
        kill -KILL "$S3_PID"
        wait "$S3_PID" 2>/dev/null || :
        S3_PID=
    else
        skip "this kills the object store; run it without S3_ENDPOINT, or with S3_CEPH"
    fi
}

s3_faults() {
    curl -sf -d "$1" "$ENDPOINT/-/faults"
}

# s3_mount [ARGUMENT...]: a mount whose only store is the bucket.
s3_mount() {
    vs_mount --disk "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" "$@"
}
