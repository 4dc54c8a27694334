#!/usr/bin/env bash
# The store gets full while a film is uploaded: what has arrived stays, and the upload goes on once there is room.
. "$(dirname "$0")/../lib.sh"

data_on_small_disk

vs_mount --web 127.0.0.1:0
upload=$(sed -n 's/.*the web page is at //p' "$CASE_DIR/vstackfs.out")upload/00000000000000aa
film=$WORK/film.ts
make_bytes "$film" $((20 * MIB))
# The server is busy while it closes the file of an idle upload, and asks the client to send the piece again.
piece_is_answered() {
    dd if="$film" bs=1M iflag=skip_bytes skip="$1" count=5 status=none | # a full disk may have taken a part of a piece
        curl -sS --noproxy '*' --data-binary @- "$upload?offset=$1" >"$WORK/answer"
    [ "$(jq -r .code "$WORK/answer")" != busy ]
}
piece() { # piece OFFSET FILTER
    await "$PATIENCE_S" piece_is_answered "$1"
    jq -r "$2" "$WORK/answer"
}
curl -sS --noproxy '*' -d '' "${upload%/*}?path=film.ts&size=$((20 * MIB))&id=${upload##*/}" | jq -e '.offset == 0'
equal "the first piece" "$(piece 0 .offset)" $((5 * MIB))
refute dd if=/dev/urandom of="$MNT/other" bs=1M
at=$((5 * MIB))
while said=$(piece $at '.code, .offset' | xargs) && [ "$said" = "null $((at + 5 * MIB))" ]; do
    at=$((at + 5 * MIB)) # the mount may take a little more
done
[[ $said == full* ]] || fail "on a full disk: $said"
absent "$MNT/film.ts"

rm -f "$MNT/other"
goes_on() {
    at=$(curl -sS --noproxy '*' "${upload%/*}/status/${upload##*/}" | jq .offset)
    local before
    while before=$at said=$(piece "$at" '.state, .offset, .code' | xargs) && [[ $said == "receiving "* ]]; do
        read -r _ at _ <<<"$said"
        [ "$at" -gt "$before" ] || return 1
    done
    [[ $said == stored* ]]
}
await "$PATIENCE_S" goes_on
same "$film" "$MNT/film.ts"
vs_umount
umount "$DATA"
