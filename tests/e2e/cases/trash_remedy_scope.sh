#!/usr/bin/env bash
# The remedies for an alarm touch only its files, and an undo reports the last copies that it removes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

old_files() { # PATH...
    local path
    for path; do mkdir -p "$(dirname "$path")" && echo "old $path" >"$path"; done
    touch -d '2 months ago' "$@"
}
# contents DIR: "PATH=CONTENT" for each file, on one line.
contents() {
    (cd "$1" && find . -type f -printf '%P\0' | LC_ALL=C sort -z | xargs -0 grep -H '' | tr : = | paste -sd '|')
}
undo_as_advised() {
    local command
    await "$PATIENCE_S" status_is .cause trash_hold
    command=$(remedy_of trash_hold undo)
    PATH=$(dirname "$VSTACKFS"):$PATH with_clock bash -c "${command/ --dry-run/}" | tee "$WORK/undone"
    trash_is '.trash.alarm_files // 0' 0 || fail "the alarm has not ended: $(trash ls)"
}

set_clock 0
mount_with_clock
cd "$MNT"

echo "== one damaged video, and newer work beside it"
sample=$(make_video mkv small)
old_files family/{edited,deleted}.txt
cp "$sample" family/old.mkv && touch -d '2 months ago' family/old.mkv && described
mv family/old.mkv family/old.mkv.locked
echo noise >family/old.mkv.locked
mkdir family/birthday && echo clip >family/birthday/1.mp4
echo edit >family/edited.txt
rm family/deleted.txt
undo_as_advised
same "$sample" family/old.mkv
equal "its time" "$(find family/old.mkv -mtime +20)" family/old.mkv
rm family/old.mkv
equal "the other files" "$(contents family)" 'birthday/1.mp4=clip|edited.txt=edit'

echo "== a deleted folder returns whole, and the clips of a later card keep its names"
run_hours 3
old_files cards/day/C{01..99}.MP4 cards/day/C00.MP4 downloads/seed
mkdir cards/day/empty
ln downloads/seed cards/day
rm -r cards/day
run_hours 3
mkdir cards/day && echo new >cards/day/C01.MP4
mv cards shoots
undo_as_advised
finds 'damaged files: 100' <"$WORK/undone"
equal "the new clip" "$(cat shoots/day/C01.MP4)" new
equal "the old one" "$(cat 'shoots/day/C01 (2).MP4')" 'old cards/day/C01.MP4'
equal "names" "$(find shoots/day -mindepth 1 | wc -l)" 103
[[ -d shoots/day/empty && shoots/day/seed -ef downloads/seed ]] || fail "the folder is incomplete"
absent cards

echo "== a file that took the name in the accident stays too, and a repetition changes nothing"
run_hours 3
old_files archive/{replaced,twice}
trash policy archive hold >/dev/null
echo other >archive/other && mv archive/other archive/replaced
echo second >archive/twice
run_hours 2
echo third >archive/twice
await_releases
trash_is .trash.alarm_files 3
undo_as_advised
finds 'newer content of 1 file (6 B) went to the trash' <"$WORK/undone"
with_clock vs undo --since 1d --damaged archive | finds 'damaged files: 0'
equal "the archive" "$(contents archive)" 'replaced=old archive/replaced|replaced (2)=other|twice=old archive/twice'

echo "== the release leaves the files that are held without an alarm"
held=$(vs_status .trash.held_files)
[ "$held" -gt 0 ] || fail "nothing is held silently"
rm archive/replaced
cured_at_once trash_hold 'trash release'
equal "held files" "$(vs_status .trash.held_files)" "$held"
trash release >/dev/null

echo "== the posters that an archive loses in the same accident return, and one that was updated stays"
run_hours 3
old_files archive/film/{film.bin,film.nfo,poster.jpg,fanart.jpg}
echo updated >archive/film/fanart.jpg
mv archive/film/film.nfo archive/film/film.nfo.lock && echo noise >archive/film/film.nfo.lock
rm archive/film/{film.bin,poster.jpg}
undo_as_advised
equal "the folder" "$(contents archive/film | sed 's|old archive/film/[a-z.]*|old|g')" \
    'fanart.jpg=updated|film.bin=old|film.nfo=old|poster.jpg=old'
trash release >/dev/null

echo "== outside an archive, the other files of ransomware return too, and one that was just deleted does not"
run_hours 3
old_files show/{e.srt,e.nfo,notes.txt,poster.jpg}
cp "$sample" show/e.mkv && touch -d '2 months ago' show/e.mkv && described
mv show/e.srt show/e.srt.lock && echo noise >show/e.srt.lock
echo noise >show/e.nfo && mv show/e.nfo show/e.nfo.lock
echo noise >show/notes.txt.lock && rm show/{notes.txt,poster.jpg}
echo noise >show/e.mkv
undo_as_advised
same "$sample" show/e.mkv
mv show/e.mkv show.mkv
equal "the folder" "$(contents show)" 'e.nfo=old show/e.nfo|e.srt=old show/e.srt|notes.txt=old show/notes.txt|notes.txt.lock=noise'

echo "== a newer take that an undo removes is a last copy, although the older one is as long"
run_hours 3
since=$(with_clock vs undo --since 0s --json family | jq -r .began)
rm show.mkv
(head -c -100 "$sample" && printf 'take' && tail -c 96 "$sample") >show.mkv
described
run_hours 3
with_clock vs undo --since "$since" show.mkv | finds 'newer content of 1 file'
described
run_hours 3
equal "its class" "$(trash ls --json show.mkv | jq -r '.entries[-1].class')" last_copy
rm show.mkv

echo "== a held version returns although its damaged file has left the trash"
run_hours 3
cp "$sample" gone.mkv && touch -d '2 months ago' gone.mkv && described
echo noise >gone.mkv
await "$PATIENCE_S" trash_is .trash.alarm_files 1
rm gone.mkv
trash empty >/dev/null
undo_as_advised
same "$sample" gone.mkv

echo "== an undo counts what leaves the library, and not a link or an empty file"
since=$(with_clock vs undo --since 0s --json family | jq -r .began)
echo twelve bytes >family/new.mp4
ln family/new.mp4 family/link.mp4
ln downloads/seed family/seed
: >family/empty && sync family/empty
echo again >family/edited.txt
with_clock vs undo --since "$since" --dry-run family | finds 'newer content of 2 files (19 B) would go to the trash for up to 365 days'
equal "last copies" "$(with_clock vs undo --since "$since" --json family |
    jq -c '[.last_copies, .last_copy_bytes, (.changes | map(select(.last_copy).action) | sort)]')" '[2,19,["remove","revert"]]'
cd /
