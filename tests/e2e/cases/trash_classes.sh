#!/usr/bin/env bash
# An hour after a change, each file of the trash has its class, and what looks like damage is held, at whatever speed it came.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

# classes FOLDER: "NAME:CLASS" for each file, with ":HOLD" if it is held.
classes() {
    trash ls --json "$MNT/$1" |
        jq -r '[.entries[] | select(.class) | [(.path | sub(".*/"; "")), .class, .hold // empty] | join(":")] | sort | join(" ")'
}
alarm_is() {
    equal "the alarm" "$(trash ls --json | jq -r '[.entries[] | select(.alarm) | "\(.alarm) \(.path | sub("/.*"; ""))"] |
        group_by(.) | map("\(length) \(.[0])") | join(", ")')" "$1"
}
# video FILE: one that differs from all others.
video() {
    ffmpeg -nostdin -v error -y -i "$sample" -c copy -metadata "title=$((++titles))" "${@:2}" "$WORK/video.${1##*.}"
    cp "$WORK/video.${1##*.}" "$1"
}
photo() {
    { printf '\xff\xd8\xff\xe0'; head -c 3000 /dev/urandom; } >"$1"
}
old() {
    touch -d '1 year ago' "$@"
}

sample=$(make_video mkv small) titles=0
set_clock 0
mount_with_clock
cd "$MNT"

echo "== ordinary work"
mkdir -p work/{cache,late_cache} elsewhere
echo 'Signature: 8a477f597d28d172789f06886806bc55' >work/cache/CACHEDIR.TAG
for name in converted.mkv 'Show S01E01 720p.mkv' 'Show S01E02.mkv' deleted.mkv duplicate.mkv cache/render.mkv late_cache/tagged.mkv; do
    video "work/$name"
done
photo work/tagged.jpg
echo text | tee work/Thumbs.db >work/letter.txt
cp work/duplicate.mkv elsewhere
old work/*.*
described
run_hours 2
cp work/cache/CACHEDIR.TAG work/late_cache
video work/converted.mp4
video 'work/Show S01E01 1080p.mkv'
video work/fresh.mkv
photo work/tagged.jpg
echo draft >work/draft.txt
rm work/{*.mkv,Thumbs.db,*.txt,*cache/*.mkv}
video 'work/Show S01E01 1080p.mkv'
described
equal "classes at first" "$(trash ls --json | jq -c '[.entries[].class] | unique')" '["unexamined"]'
run_hours 2
equal "classes" "$(classes work)" "$(paste -sd ' ' <<'END'
Show S01E01 1080p.mkv:routine
Show S01E01 720p.mkv:replaced
Show S01E02.mkv:last_copy
Thumbs.db:routine
converted.mkv:replaced
deleted.mkv:last_copy
draft.txt:routine
duplicate.mkv:replaced
fresh.mkv:last_copy
letter.txt:last_copy
render.mkv:routine
tagged.jpg:last_copy
tagged.mkv:last_copy
END
)"
alarm_is ''

echo "== damage under another name"
mkdir damage
for name in locked cut silent; do video damage/$name.mkv; done
photo damage/photo.jpg
printf 'II*\0%03000d' 0 >damage/raw.NEF
old damage/*
described
make_bytes damage/locked.mkv.enc "$(stat -c %s damage/locked.mkv)"
video damage/cut.mp4 -t 2
ffmpeg -nostdin -v error -i "$sample" -vn -c:a pcm_s16le damage/silent.mov
make_bytes damage/photo.jpg 3004
printf %03004d 0 >damage/raw.NEF
rm damage/*.mkv
described
run_hours 2
equal "damage" "$(classes damage)" \
    'cut.mkv:last_copy:shorter locked.mkv:last_copy:unreadable photo.jpg:last_copy:unreadable raw.NEF:last_copy:unreadable silent.mkv:last_copy:no_video'
alarm_is '5 damaged_replacement damage'
trash release --damaged >/dev/null

echo "== 100 old photos go within a month, with a restart, beside other deletions"
mkdir photos
for n in $(seq 101); do echo "$n" >"photos/$n.jpg"; done
old photos/*
rm photos/{1..50}.jpg
run_hours 2
run_hours $((20 * 24))
cd / && vs_umount && mount_with_clock && cd "$MNT"
rm photos/{51..90}.jpg
run_hours 2
alarm_is ''
rm photos/{91..100}.jpg
run_hours 2
alarm_is '100 mass_change photos'
status_is .cause trash_hold

echo "== emptying a path leaves what is held, and everything beside it"
files=$(vs_status .trash.files)
vs_refused '100 held files stayed' trash empty "$MNT/photos"
vs_refused 'no file here is in the trash' trash empty "$MNT/wor"
vs_refused 'not a path in' trash empty --mount "$MNT" ''
trash empty --dry-run "$MNT/damage" | finds '^5 files would be deleted'
status_is .trash.files "$files"
trash empty "$MNT/damage" | finds '^5 files deleted for good'
vs_refused 'no file here is in the trash' trash empty "$MNT/damage"
status_is .trash.files $((files - 5))
trash release --damaged >/dev/null
rm photos/101.jpg
run_hours 2
alarm_is ''

echo "== routine content has expired, and blocks only its own name; the rest stays for a year"
mkdir project
make_bytes project/scratch.bin 100000
make_bytes project/export.bin 100000
since=@$(($(with_clock date +%s) + 1800))
set_clock $((hours += 1)) $((running += 1))
trash policy project no-hold >/dev/null
rm project/*
echo newer | tee project/export.bin >project/new.txt
for _ in 1 2 3 4; do run_hours 48; done
equal "the drafts" "$(classes project)" ''
refute with_clock vs undo --since "$since" project >"$WORK/undone"
equal "after the undo" "$(ls project)" export.bin
run_hours 2
equal "what it has removed" "$(classes project)" new.txt:last_copy
for _ in $(seq 10); do run_hours $((32 * 24)); done
at_least "snapshots" "$(find .vstack/snapshots -mindepth 1 -maxdepth 1 | wc -l)" 60
at_most "snapshots" "$(find .vstack/snapshots -mindepth 1 -maxdepth 1 | wc -l)" $((24 + 30 + 12))
trash restore work/deleted.mkv >/dev/null
for _ in 1 2 3; do run_hours $((30 * 24)); done
status_is .trash.files 0
cd /
