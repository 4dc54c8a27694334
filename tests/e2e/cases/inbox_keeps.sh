#!/usr/bin/env bash
# What must not enter the library stays out: a removed file, a file of a two-way sync, and access to a private file.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../model_lib.sh"
need_nobody

as_nobody() { setpriv --reuid $NOBODY --regid $NOBODY --clear-groups -- "$@"; }
waits_for() { # NAME WORDS
    vs inbox ls --json --mount "$MNT" | jq -e --arg name "$1" --arg words "$2" \
        '.files[] | select(.name == $name) | .reason | contains($words)'
}
folders() { find "$1" -type d -printf '%P %m %TY\n' | sort; }
equal_folders() { [ "$(folders "$1")" = "$(folders "$2")" ]; }
# The file waits for an hour, because its container is longer.
put_waiting() {
    head -c 90000 "$(make_video mkv small)" >"$MNT/inbox/$1"
    await "$PATIENCE_S" waits_for "$1" "looks unfinished"
}
chmod 755 "$WORK"
vs_mount -o alias=3600
chmod 777 "$MNT/inbox"

# ---- a published file: no removal succeeds, and none costs the last copy ----

echo first >"$MNT/inbox/a.txt"
published "$MNT/a.txt"
refute rm "$MNT/inbox/a.txt"
refute rm -f "$MNT/inbox/a.txt"
refute rsync -a --remove-source-files "$MNT/inbox/a.txt" "$MNT/"
equal "the published file" "$(cat "$MNT/a.txt")" first

# Programs that only need the name still get it.
echo first >"$MNT/inbox/b.txt"
published "$MNT/b.txt"
echo second >"$WORK/b.txt"
tar -C "$WORK" -c b.txt | tar -C "$MNT/inbox" -x
await "$PATIENCE_S" exists "$MNT/b (2).txt"
echo third >"$WORK/b.txt"
mv "$WORK/b.txt" "$MNT/inbox/"
await "$PATIENCE_S" exists "$MNT/b (3).txt"
equal "the three files" "$(cat "$MNT/b.txt" "$MNT/b (2).txt" "$MNT/b (3).txt" | xargs)" "first second third"

# ---- a waiting file: its owner's rm moves it to the trash for good ----

put_waiting cut.mkv
refute as_nobody rm -f "$MNT/inbox/cut.mkv"
rm "$MNT/inbox/cut.mkv"
cp "$(make_video mkv small)" "$MNT/inbox/cut.mkv"
published "$MNT/cut.mkv"
absent "$MNT/cut (2).mkv"

mkdir -p "$MNT/inbox/wrong/M4ROOT/CLIP"
exec {open}>"$MNT/inbox/wrong/M4ROOT/open.part" # The card waits while this is open.
echo index >"$MNT/inbox/wrong/M4ROOT/MEDIAPRO.XML"
echo clip >"$MNT/inbox/wrong/M4ROOT/CLIP/C0001.MP4"
rm -r "$MNT/inbox/wrong/M4ROOT"/{CLIP,MEDIAPRO.XML}
exec {open}>&-
rm -r "$MNT/inbox/wrong"
equal "files of the removed card" "$(find "$MNT/wrong" -type f)" ""
trash restore "$MNT/wrong/M4ROOT/CLIP/C0001.MP4"
equal "its clip" "$(cat "$MNT/wrong/M4ROOT/CLIP/C0001.MP4")" clip

# ---- a two-way sync, with the system calls of Syncthing ----

sync_in() {
    echo "$1" >"$MNT/inbox/Phone/Camera/.syncthing.1.mp4.tmp"
    mv "$MNT/inbox/Phone/Camera"/{.syncthing.1.mp4.tmp,1.mp4}
}
mkdir -p "$MNT/inbox/Phone"/{.stfolder,Camera,Empty}
sync_in old
sync_in new
vs_remount -o alias=3600 # A start publishes what it can, and removes empty directories.
equal "the synced folder" "$(cd "$MNT/inbox/Phone" && find . | sort | xargs)" ". ./.stfolder ./Camera ./Camera/1.mp4 ./Empty"
waits_for Phone/Camera/1.mp4 Syncthing
refute vs inbox publish Phone/Camera/1.mp4 --mount "$MNT"
equal "files in the library" "$(find "$MNT/Phone" -type f)" ""
absent "$MNT/Phone/.stfolder"

# ---- a private folder ----

mkdir -p "$MNT/Family" "$WORK/Family"
mkdir -m 700 "$MNT/inbox/Family"
echo secret >"$MNT/inbox/Family/secret.txt"
await "$PATIENCE_S" waits_for Family/secret.txt "more private"
vs inbox publish Family/secret.txt --mount "$MNT"
refute as_nobody cat "$MNT/Family/secret.txt"
chmod 755 "$MNT/inbox/Family"
setfacl -m u:$NOBODY:- "$MNT/inbox/Family"
echo secret >"$MNT/inbox/Family/acl.txt"
await "$PATIENCE_S" waits_for Family/acl.txt "more private"
vs inbox publish Family/acl.txt --mount "$MNT"
refute as_nobody cat "$MNT/Family/acl.txt"

# Its subfolders appear only with a file, and then hide what they have.
mkdir -p "$MNT/inbox/Family"/{Unused,Doctor/Diagnosis,Doctor/Empty} "$MNT/inbox/New"
mv "$MNT/inbox/New" "$MNT/inbox/Family/Moved"
echo secret | tee "$MNT/inbox/Family"/{Doctor/Diagnosis/scan.txt,Unused/wrong.txt} >/dev/null
await "$PATIENCE_S" waits_for Family/Doctor/Diagnosis/scan.txt "more private"
equal "folders in the library" "$(find "$MNT/Family" -mindepth 1 -type d)" ""
vs inbox publish Family/Doctor/Diagnosis/scan.txt --mount "$MNT"
equal "the published folder" "$(cd "$MNT/Family" && find Doctor | sort | xargs)" "Doctor Doctor/Diagnosis Doctor/Diagnosis/scan.txt Doctor/Empty"
refute as_nobody ls "$MNT/Family/Doctor"
rm -r "$MNT/inbox/Family"
trash restore "$MNT/Family/Unused/wrong.txt"
refute as_nobody ls "$MNT/Family/Unused"

# An ACL that names the group of the library's folder is as private, unless it keeps a member out.
install -d -m 750 -g $NOBODY "$MNT/Team"
mkdir -m 700 "$MNT/inbox/Team"
setfacl -m g:$NOBODY:rx "$MNT/inbox/Team"
echo team >"$MNT/inbox/Team/a.txt"
published "$MNT/Team/a.txt"
equal "the group reads it" "$(as_nobody cat "$MNT/Team/a.txt")" team
setfacl -m u:$NOBODY:- "$MNT/inbox/Team"
echo team >"$MNT/inbox/Team/b.txt"
await "$PATIENCE_S" waits_for Team/b.txt "more private"
setfacl -b -m g:1:rx "$MNT/inbox/Team"
waits_for Team/b.txt "more private"

# cp -a and tar keep a folder private only while they fill it.
for copy in cp tar; do
    mkdir -p "$WORK/Family/$copy"/{Empty,Full}
    echo public | tee "$WORK/Family"/{$copy.txt,$copy/Full/a.txt} >/dev/null
    touch -d 2001-01-01 "$WORK/Family/$copy"/{Empty,Full,.}
    if [ $copy = cp ]; then cp -a "$WORK/Family" "$MNT/inbox/"; else tar -C "$WORK" -c Family | tar -C "$MNT/inbox" -x; fi
    await "$PATIENCE_S" exists "$MNT/Family/$copy.txt"
    equal "after $copy" "$(as_nobody cat "$MNT/Family/$copy.txt")" public
    await "$PATIENCE_S" exists "$MNT/Family/$copy/Full/a.txt"
    await "$PATIENCE_S" equal_folders "$WORK/Family/$copy" "$MNT/Family/$copy"
    rm -r "$WORK/Family"/{$copy.txt,$copy}
    await "$PATIENCE_S" rmdir "$MNT/inbox/Family"
done

# The folders of a numbered card keep their group and ACL, although those that they are made in would give others.
mkdir -p "$MNT/inbox/Cards/AVCHD/BDMV"
chgrp -R 1 "$MNT/inbox/Cards/AVCHD"
setfacl -m u:$NOBODY:- "$MNT/inbox/Cards/AVCHD"
chgrp 2 "$MNT/inbox/Cards"
chmod g+s "$MNT/inbox/Cards"
setfacl -m d:u:3:rwx "$MNT/inbox/Cards"
for card in AVCHD "AVCHD (2)"; do
    echo "$card" >"$MNT/inbox/Cards/AVCHD/BDMV/INDEX.BDM"
    await "$PATIENCE_S" vs inbox publish Cards/AVCHD/BDMV/INDEX.BDM --mount "$MNT"
done
access() { stat -c %g "$1" && getfacl -pan --omit-header "$1"; }
for folder in . BDMV; do
    equal "access to $folder" "$(access "$MNT/Cards/AVCHD (2)/$folder")" "$(access "$MNT/Cards/AVCHD/$folder")"
done
refute as_nobody ls "$MNT/Cards/AVCHD (2)"

# The name of a dropped duplicate does not open the library's file.
chmod 600 "$MNT/a.txt"
echo first >"$MNT/inbox/a.txt"
await "$PATIENCE_S" absent_in "$MNT/inbox" a.txt
chmod 644 "$MNT/inbox/a.txt"
setfacl -m u:$NOBODY:r "$MNT/inbox/a.txt"
refute as_nobody cat "$MNT/a.txt"
vs_umount

# ---- the model test: a removal either fails, or leaves the file in the trash alone ----

model_test --modes embedded --shorten 0 --steps 'inbox_copy:1 inbox_remove:1 inbox_remove:2 inbox_copy:2 inbox_remove:3 inbox_remove:4'
