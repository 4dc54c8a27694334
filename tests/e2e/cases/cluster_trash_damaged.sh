#!/usr/bin/env bash
# The replicas tell a loss in the library from one that only the trash has, so `status --cluster` agrees with the mount.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

cluster_says() { # STATE CAUSE [IS_LISTED]
    [ "$({ vs status --json --cluster "$DATA/cluster.json" || :; } |
        jq -r --arg cause "$2" '"\(.state) \(any(.problems[]; .cause == $cause))"')" = "$1 ${3:-true}" ]
}

cl_up --metas 1
make_bytes "$WORK/video" "$CHUNK"
cp "$WORK/video" "$MNT/a.bin"
await_full_redundancy
cl_kill9 n1 n2 n3
for n in 1 2 3; do
    mkdir "$WORK/new$n"
    await "$PATIENCE_S" vs node replace "n$n" "$WORK/new$n" --give-up-files --mount "$MNT" # once it is declared down
done
await "$PATIENCE_S" cluster_says lost chunks_lost

echo "== the damaged file is deleted"
rm "$MNT/a.bin"
await "$PATIENCE_S" cluster_says ok trash_damaged
await "$PATIENCE_S" status_is '"\(.state) \(.lost_in_trash)"' 'ok ["a.bin"]'

echo "== and restored"
trash restore "$MNT/a.bin"
await "$PATIENCE_S" cluster_says lost chunks_lost

echo "== a version has the lost chunk, and so has its file"
echo more >>"$MNT/a.bin"
equal "the trash" "$(trashed)" overwritten:a.bin
await "$PATIENCE_S" status_is '"\(.state) \(.lost_files)"' 'lost ["a.bin"]'
await "$PATIENCE_S" cluster_says lost chunks_lost

echo "== the remedy"
rm "$MNT/a.bin"
await "$PATIENCE_S" cluster_says ok trash_damaged
trash empty
await "$PATIENCE_S" cluster_says ok trash_damaged false
