#!/usr/bin/env bash
# The remedy goes back to the loss of the last copy, and not to a harmless change before it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

alarms_are() {
    [ "$(trash ls --json | jq -r '[.entries[] | select(.alarm) | "\(.change):\(.path)"] | join(" ")')" = "$1" ]
}

set_clock 0
mount_with_clock
trash policy "$MNT" hold >/dev/null
make_bytes "$WORK/video" $((CHUNK + 5000))
head -c 100000 "$WORK/video" >"$MNT/video"
cp "$WORK/video" "$MNT/duplicate"
touch -d '1 month ago' "$MNT"/{video,duplicate}
cp "$WORK/video" "$MNT/video"
rm "$MNT/duplicate"
run_days 3
await "$PATIENCE_S" alarms_are ''

rm "$MNT/video"
for _ in before after; do
    alarms_are deleted:video || fail "alarms: $(trash ls --json)"
    vs_umount
    mount_with_clock
done
with_clock vs undo --since 9d --damaged "$MNT"
same "$WORK/video" "$MNT/video"
absent "$MNT/duplicate"
await "$PATIENCE_S" alarms_are ''
vs_umount
