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

# Duplicates and a completed copy stay silent when the files that made them harmless are edited later.
mkdir "$MNT"/{family,project}
for folder in family project; do trash policy "$MNT/$folder" auto >/dev/null; done
for n in {1..22}; do echo "clip $n" >"$MNT/family/$n"; done
sample=$(make_video mkv small)
cp "$sample" "$MNT/family/film.mkv"
touch -d '1 month ago' "$MNT"/family/*
cp -a "$MNT"/family/{1..22} "$MNT/project"
described
head -c 70000 "$sample" >"$MNT/family/film.mkv"
await "$PATIENCE_S" alarms_are overwritten:family/film.mkv
cp "$sample" "$MNT/family/film.mkv"
rm "$MNT"/project/*
run_days 2
held=$(vs_status .trash.held_files)
rm "$MNT/family/film.mkv"
for n in {1..12}; do echo "edit $n" >"$MNT/family/$n"; done
for _ in before after; do
    alarms_are '' || fail "alarms: $(trash ls --json)"
    equal "held files" "$(vs_status .trash.held_files)" "$held"
    vs_umount
    mount_with_clock
done
vs_umount
