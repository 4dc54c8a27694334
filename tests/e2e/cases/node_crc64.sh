#!/usr/bin/env bash
# A fragment that was stored with a CRC-64 still has its SHA-256 and its ETag for clients that know only those.
. "$(dirname "$0")/../node_lib.sh"

request() { # CURL_ARGUMENT...: prints the status
    curl -sS -m "$PATIENCE_S" -D "$WORK/headers" -o "$WORK/body" -w '%{http_code}' "$@" "$DAEMON_URL/chunk/$name"
}
header() {
    tr -d '\r' <"$WORK/headers" | sed -n "s/^$1: //p"
}
# The check field of an xz stream with one block precedes its index.
crc64_of() {
    python3 - "$1" <<'PY'
import lzma, sys
xz = lzma.compress(open(sys.argv[1], "rb").read(), check=lzma.CHECK_CRC64, preset=0)
index = len(xz) - 12 - 4 * (int.from_bytes(xz[-8:-4], "little") + 1)
print(xz[index - 8:index][::-1].hex())
PY
}

node_start
equal "capability" "$(node_health .crc64)" true
for bytes in 9 131072 200001; do
    name=$(node_key $bytes) file=$WORK/fragment
    make_bytes "$file" $bytes
    sha=$(sha256_of "$file") crc=$(crc64_of "$file")
    equal "wrong CRC-64" "$(request -T "$file" -H "X-Vstack-CRC64: 0123456789abcdef")" 400
    equal "put" "$(request -T "$file" -H "X-Vstack-CRC64: $crc")" 201
    equal "the same with a SHA-256" "$(node_put "$name" "$file")" 200
    equal "HEAD" "$(request -I) $(header X-Vstack-SHA256) $(header ETag)" "200 $sha \"$sha\""
    equal "GET" "$(request) $(header X-Vstack-SHA256) $(header ETag)" "200 $sha \"$sha\""
    same "$file" "$WORK/body"
    equal "stored digest" "$(request -I -H 'X-Vstack-Digest: stored') $(header X-Vstack-CRC64)$(header X-Vstack-SHA256)" "200 $crc"
    equal "range" "$(request -r 0-3) $(header X-Vstack-SHA256) $(header ETag)" "206 $sha \"$sha\""
    equal "range, stored digest" "$(request -r 0-3 -H 'X-Vstack-Digest: stored') $(header X-Vstack-CRC64)$(header ETag)" "206 $crc"
done
equal "If-None-Match" "$(request -H "If-None-Match: \"$sha\"")" 304
equal "If-Range" "$(request -r 0-3 -H "If-Range: \"$sha\"")" 206
equal "If-Match" "$(request -r 0-3 -H 'If-Match: "other"')" 412
equal "malformed CRC-64" "$(request -T "$file" -H "X-Vstack-CRC64: ${crc}0")" 400
equal "a CRC-64 in place of a SHA-256" "$(request -T "$file" -H "X-Vstack-SHA256: 56534352433634$(printf %034d 0)$crc")" 400
head -c "$bytes" /dev/zero >"$WORK/other"
equal "other content" "$(node_put "$name" "$WORK/other")" 409

# Damaged bytes must not get a hash that they match.
daemon_stop
superblock=$NODE_DATA/sb-0000000000000001.dat
printf damaged | dd of="$superblock" bs=1 seek=$(($(stat -c %s "$superblock") - 8192)) conv=notrunc status=none
node_start
equal "damaged" "$(request -I) $(header X-Vstack-CRC64)$(header X-Vstack-SHA256)$(header ETag)" "200 $crc"
equal "intact range of it" "$(request -r 0-3)" 206
equal "conditions on it" "$(request -H "If-Match: \"$sha\"") $(request -r 0-3 -H "If-Range: \"$sha\"")" "412 200"
equal "put over damage" "$(request -I --url-query verify=1) $(node_put "$name" "$file")" "500 201"
equal "repaired" "$(request) $(header X-Vstack-SHA256)" "200 $sha"
daemon_stop
