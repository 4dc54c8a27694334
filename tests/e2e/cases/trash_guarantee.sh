#!/usr/bin/env bash
# The policy `hold` has no exception; harmless changes are not held; undo removes no last version; a wrong clock does no harm.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

held() {
    trash ls --json | jq -r '[.entries[] | select(.hold) | .path] | sort | join(" ")'
}
# patch FILE OFFSET: changes a few bytes in place.
patch() {
    printf patched | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}
remount_after() { # DAYS since the unmount
    vs_umount
    set_clock $((hours += $1 * 24)) $running
    mount_with_clock
}

set_clock 0
mount_with_clock

# ---- other names ----

mkdir -p "$MNT"/{archive/2019,downloads,.Trash-0}
for name in linked overwritten desktop 2019/clip exported video.part; do echo "$name" >"$MNT/archive/$name"; done
ln "$MNT"/archive/{linked,overwritten} "$MNT/downloads"
trash policy "$MNT/archive" hold >/dev/null
echo more >>"$MNT/archive/desktop"
equal "after an append" "$(held)" ''
remount_after 0
rm "$MNT"/{archive,downloads}/linked "$MNT/archive/video.part"
echo junk >"$MNT/downloads/overwritten"
mv "$MNT"/archive/{desktop,2019} "$MNT/.Trash-0"
equal "a folder that has left" "$(trash policy "$MNT/.Trash-0/2019")" "policy: hold, set on /.Trash-0/2019"
rm -r "$MNT/.Trash-0"
equal "held" "$(held)" '.Trash-0/2019/clip .Trash-0/desktop archive/overwritten archive/video.part downloads/linked'
trash release >/dev/null
mkdir "$WORK/out"
"$VSTACKFS" export --move --yes "$MNT/archive" "$WORK/out" 2>&1 | finds 'holds some exported files'
equal "held after an export" "$(held)" archive/exported
rm "$MNT/downloads/overwritten"
equal "held with its last name" "$(held)" 'archive/exported downloads/overwritten'
"$VSTACKFS" trash config days=0 --mount "$MNT" 2>&1 | finds 'policy hold of 1 directories holds nothing'
trash config days=7 >/dev/null

# ---- a release begins the retention ----

run_days 20
run_until trash_is .trash.files 2
trash release >/dev/null
run_days 6
trash_is .trash.files 2
run_until trash_is .trash.files 0

# ---- a wrong clock ----

echo deleted >"$MNT/deleted" && rm "$MNT/deleted"
remount_after 365
echo during >"$MNT/during"
remount_after 2
echo later >"$MNT/later"
equal "the trash, a year ahead" "$(trashed)" deleted:deleted
remount_after -366
equal "an undo after it" "$(with_clock vs undo --json --since 1m "$MNT" | jq .changed)" 0
status_is .state ok
returned=$hours
run_until trash_is .trash.files 0
at_most "days until the expiry" $(((hours - returned) / 24)) 300

remount_after -7
await "$PATIENCE_S" status_is .cause clock_behind
refute with_clock vs undo --since 1m "$MNT"
cured_at_once clock_behind clock=now
await "$PATIENCE_S" status_is .state ok
exists "$MNT/later"
vs_umount
rm -r "$DATA"
vs_mount

# ---- changes that lose nothing ----

mkdir "$MNT/tv"
cp "$(make_video mkv small)" "$WORK/episode" && touch -d '30 days ago' "$WORK/episode"
for n in $(seq 24); do cp -p "$WORK/episode" "$MNT/tv/$n.mkv"; done
described
rsync -aI "$WORK/episode" "$MNT/tv/1.mkv"
for n in $(seq 24); do cp -p "$WORK/episode" "$MNT/tv/.new" && mv "$MNT/tv/.new" "$MNT/tv/$n.mkv"; done
described
for n in $(seq 24); do patch "$MNT/tv/$n.mkv" 50000; done
patch "$MNT/tv/1.mkv" 0
await "$PATIENCE_S" trash_is '[.entries[].hold | values]' '["unreadable"]'
trash release >/dev/null && trash empty >/dev/null

truncate -s 4M "$MNT/torrent"
make_bytes "$WORK/piece" $((256 << 10))
for n in 9 2 14 5 0; do dd if="$WORK/piece" of="$MNT/torrent" bs=256K seek=$n conv=notrunc status=none; done
for n in $(seq 5); do cat "$WORK/piece" >>"$MNT/download"; done
equal "versions of runs" "$(trashed)" 'overwritten:download overwritten:torrent'

# What a writer has appended to is kept when the same writer then overwrites it.
cp "$MNT/download" "$WORK/download" && cat "$WORK/piece" >>"$WORK/download"
since=$(now)
python3 - "$MNT/download" "$WORK/piece" <<'END'
import os, sys
fd = os.open(sys.argv[1], os.O_WRONLY)
os.pwrite(fd, open(sys.argv[2], "rb").read(), os.fstat(fd).st_size)
os.fsync(fd)
os.pwrite(fd, b"junk", 0)
END
refute vs undo --since "$since" "$MNT/download" >"$WORK/undone" # That time is inside the run of appends.
finds 'download: its content of that time was not kept' <"$WORK/undone"
same "$WORK/download" "$MNT/download"

# ---- undo ----

vs_refused 'no such file or directory, and there was none' undo --since "$since" "$MNT/typo"
since=$(now)
echo transcoded >"$MNT/tv/new"
vs redundancy set "$MNT/tv" replicate:3 >/dev/null
rm "$MNT/download"
trash empty >/dev/null
refute vs undo --since "$since" "$MNT" >/dev/null
exists "$MNT/tv/new"
since=$(now)
echo newer >"$MNT/tv/newer"
vs redundancy set "$MNT/tv" replicate:4 >/dev/null
equal "an undo of a setting" "$(vs undo --json --since "$since" "$MNT" | jq -c '[.changes[].action]')" '["remove"]'
echo newer >"$MNT/tv/newer"
refute vs undo --force --since 1h "$MNT/tv" >/dev/null
absent "$MNT/tv/newer"
