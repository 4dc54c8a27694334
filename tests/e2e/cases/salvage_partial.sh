#!/usr/bin/env bash
# A salvage from too few nodes spoils neither a later one from all nodes, nor the lost chunks.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# salvage_without NODE...: it must report losses. The library is mounted without these nodes.
salvage_without() {
    local node
    stop_logged
    for node in "$@"; do mv "$DATA/nodes/$node" "$WORK/away/"; done
    refute vs salvage --from "$DATA" --into "$DATA/meta" --set-aside "${KEY[@]}"
    vs_mount "${KEY[@]}"
}

nodes_return() {
    stop_logged
    mv "$WORK"/away/* "$DATA/nodes/"
    vs_mount "${KEY[@]}"
}

make_bytes "$WORK/video" $((3 * INLINE))
mkdir "$WORK/away"
use_encryption
vs_mount --encrypt "${KEY[@]}"
mkdir "$MNT/trip"
cp "$WORK/video" "$MNT/trip/a.ts"
echo subtitles >"$MNT/trip/a.srt"

salvage_without n1 n2 n3
echo meanwhile >"$MNT/meanwhile.txt"
nodes_return
salvage_and_mount
same "$WORK/video" "$MNT/trip/a.ts"
equal "the small file" "$(cat "$MNT/trip/a.srt")" subtitles
equal "the file in between" "$(cat "$MNT/meanwhile.txt")" meanwhile

# Written on two nodes, the next snapshot and log are copies, so only the video lacks fragments.
release_hold
stop_logged
mv "$DATA"/nodes/n{1,2,3} "$WORK/away/"
vs_mount "${KEY[@]}"
echo again >"$MNT/meanwhile.txt"
salvage_without
release_hold --give-up-files # The lost chunk has a register, which protects its fragments.
nodes_return
await "$PATIENCE_S" is_settled
stop_logged
mv "$DATA"/nodes/n{1,2} "$WORK/away/"
vs_mount "${KEY[@]}"
same "$WORK/video" "$MNT/trip/a.ts"
