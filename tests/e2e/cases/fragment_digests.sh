#!/usr/bin/env bash
# New fragments get a CRC-64, but never in an encrypted library.
. "$(dirname "$0")/../upgrade_lib.sh"

# A record header of version 2 has a CRC-64.
nodes_have_crc64() {
    LC_ALL=C grep -qaF $'VSRC\x02' "$DATA"/nodes/*/sb-*.dat
}
api() {
    curl -sf --noproxy '*' --max-time "$PATIENCE_S" "$(jq -er '.metas[0].url' "$DATA/cluster.json")$1" | jq -er "$2"
}
first_fragment() { # NAME FILTER [QUERY]
    local id
    id=$(api /videos ".videos[] | select(.path | endswith(\"$1\")) | .id")
    api "/chunk/$(api "/manifest/$id" '.chunks[0].id')/fragments${3:-}" ".fragments[0] | $2"
}

make_bytes "$WORK/video" 300000
cl_daemons --metas 3
cl_mount "$MNT"
cp "$WORK/video" "$MNT/new.ts"
sha=$(head -c 100000 "$WORK/video" | sha256sum | cut -c 1-64)
first_fragment new.ts .crc64
equal "SHA-256 beside a CRC-64" "$(first_fragment new.ts .sha256)" "$sha"
equal "only the stored digest" "$(first_fragment new.ts '.sha256 // "absent"' '?digest=stored')" absent
equal "SHA-256 of the file" "$(vs_info "$MNT/new.ts" .sha256)" "$(sha256_of "$WORK/video")"
vs fsck --mount "$MNT" >"$CASE_DIR/said"
stop_process "$(node_pid "$(first_fragment new.ts .name)")"
equal "SHA-256 on a stopped node" "$(first_fragment new.ts '.sha256 // "absent"')" absent
vs_umount
cl_down

DATA=$CASE_DIR/embedded
vs_mount
cp "$WORK/video" "$MNT/video"
nodes_have_crc64
vs_umount

DATA=$CASE_DIR/encrypted
vs_mount --encrypt --key-file <(echo "a passphrase for this test")
cp "$WORK/video" "$MNT/video"
refute nodes_have_crc64
