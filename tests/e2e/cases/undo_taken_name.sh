#!/usr/bin/env bash
# A video was moved into a folder, and another one has taken its former name. An undo of the folder keeps both.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

vs_mount
mkdir "$MNT/cards" "$MNT/holiday"
for name in first second replaced; do head -c 200000 /dev/urandom >"$WORK/$name"; done
cp "$WORK/first" "$MNT/cards/0001.mkv"
cp "$WORK/replaced" "$MNT/holiday/beach.mkv"
since=$(now)
mv "$MNT/cards/0001.mkv" "$MNT/holiday/beach.mkv"
cp "$WORK/second" "$MNT/cards/0001.mkv"

for attempt in first second; do
    code=0
    vs undo --since "$since" "$MNT/holiday" >"$WORK/output" 2>&1 || code=$?
    equal "the exit code of the $attempt undo" "$code" 1
    finds 'holiday/beach.mkv -> cards/0001.mkv: another file has this name' <"$WORK/output"
    same "$WORK/first" "$MNT/holiday/beach.mkv"
    same "$WORK/second" "$MNT/cards/0001.mkv"
done

# The remedy in docs/reference/TRASH_RULES.md.
mv "$MNT/cards/0001.mkv" "$MNT/cards/0002.mkv"
vs undo --since "$since" "$MNT/holiday"
same "$WORK/first" "$MNT/cards/0001.mkv"
same "$WORK/second" "$MNT/cards/0002.mkv"
same "$WORK/replaced" "$MNT/holiday/beach.mkv"
