#!/usr/bin/env bash
# Released grants and people (tests/released/*/grants.tar.xz) give the same access with this build.
. "$(dirname "$0")/../lib.sh"
need_root "the server acts as other users"

get() { curl -sS --max-time "$PATIENCE_S" -b "$WORK/cookie" -c "$WORK/cookie" "${@:2}" "http://127.0.0.1:$port$1"; }

DATA=$CASE_DIR/grants
for sample in "$ROOT"/tests/released/*/grants.tar.xz; do
    rm -rf "$DATA" "$WORK/ready"
    tar -C "$CASE_DIR" -xf "$sample"
    vs_mount
    "$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$DATA/web-users" >"$WORK/ready" &
    await "$PATIENCE_S" grep -qs 'ready on' "$WORK/ready"
    port=$(sed 's/.*://' "$WORK/ready")
    get /sign-in -d '{"name":"games","password":"correct horse"}' | jq -e .person
    equal "the folders" "$(get /api/list | jq -r '[.entries[] | "\(.access):\(.path)"] | join(" ")')" "write:Acme read:Stock"
    vs_umount
    wait
done
