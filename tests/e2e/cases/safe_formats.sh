#!/usr/bin/env bash
# `safe && rm` is right for the files of real encoders, whole, cut or sparse, and the inbox agrees with safe.
. "$(dirname "$0")/../lib.sh"

# verdicts DIR: the first word of the verdict on each file.
verdicts() {
    local file
    for file in "$1"/*; do
        echo "${file##*/} $(getfattr --absolute-names --only-values -n user.vstack.safe "$file" | cut -d: -f1)"
    done
}
code_of_safe() {
    local code=0
    vs safe "$@" >"$WORK/said" || code=$?
    echo $code
}
waiting() {
    vs inbox ls --json --mount "$MNT" | jq -r '[.files[] | select(.reason // "" | test("unfinished")) | .name] | sort | join(" ")'
}
are_waiting() { [ "$(waiting)" = "$*" ]; }

mkdir "$WORK"/{whole,cut,sparse}
cd "$WORK/whole"
picture=(-map 0 -frames:v 1) video=(-map 0 -q:v 3) sound=(-map 1)
ffmpeg -nostdin -v error -f lavfi -i testsrc2=s=320x180:d=0.4,noise=alls=40:allf=t -f lavfi -i anoisesrc=d=1:seed=1 \
    "${picture[@]}" -q:v 2 jpeg.jpg "${picture[@]}" png.png "${picture[@]}" tiff.tif "${picture[@]}" webp.webp \
    -map 0 gif.gif "${sound[@]}" wav.wav "${sound[@]}" -rf64 always rf64.wav "${sound[@]}" aiff.aiff \
    "${sound[@]}" ogg.ogg "${video[@]}" flv.flv "${video[@]}" -c:v mpeg4 mp4.mp4 \
    "${video[@]}" ps.mpg "${video[@]}" -c:v mpeg2video -mpegts_m2ts_mode 1 ts.mts
python3 -m zipfile -c zip.zip jpeg.jpg wav.wav
cat jpeg.jpg mp4.mp4 >motion.jpg
for name in *; do head -c $(($(stat -c %s "$name") * 3 / 4 | 1)) "$name" >"../cut/$name"; done
names=(*)

vs_mount
cp -r "$WORK"/{whole,cut} "$MNT"

echo "== one disk is not enough, unless its owner says so"
equal "on one disk" "$(code_of_safe "$MNT/whole/jpeg.jpg")" 1
finds 'no: .*all nodes are on one disk' "$WORK/said"
finds redundant_storage "$WORK/said"
vs help safe | finds redundant_storage=yes
equal "with the original" "$(code_of_safe "$MNT/whole" --original "$WORK/whole")" 1
mkdir "$WORK/card"
cp jpeg.jpg "$WORK/card/moved.jpg"
vs_refused 'would not survive the loss of a disk' import --move "$WORK/card" "$MNT"
exists "$WORK/card/moved.jpg"
redundant_storage
equal "on RAID" "$(code_of_safe "$MNT/whole/jpeg.jpg")" 0
vs import --move "$WORK/card" "$MNT" >/dev/null
absent "$WORK/card/moved.jpg"

echo "== whole and cut"
equal "whole files without a yes" "$(verdicts "$MNT/whole" | sed '/ yes$/d' | xargs)" "ps.mpg unknown ts.mts unknown"
equal "cut files without a no" "$(verdicts "$MNT/cut" | sed '/ no$/d' | xargs)" ""
head -c 8192 ps.mpg >"$MNT/between-packs.mpg"
for path in between-packs.mpg whole/ts.mts whole; do
    equal "exit code for $path" "$(code_of_safe "$MNT/$path")" 3
    tail -n 1 "$WORK/said" | finds 'unknown: .*--original'
done
equal "with the originals" "$(code_of_safe "$MNT/whole" --original "$WORK/whole")" 0
equal "a no counts more than an unknown" "$(code_of_safe "$MNT")" 1

echo "== the inbox"
cp "$WORK"/cut/* "$MNT/inbox"
await "$PATIENCE_S" are_waiting "${names[@]}"
for name in "${names[@]}"; do absent "$MNT/$name"; done
cp -- * "$MNT/inbox"
for name in "${names[@]}"; do await "$PATIENCE_S" same "$name" "$MNT/$name"; done

echo "== holes of a sparse copy, and of an unfinished one"
cd "$WORK/sparse"
{ cat ../whole/mp4.mp4 && printf '\0\0\0\20free\0\0\0\0\0\0\0\0'; } >short-padding.mp4
{ cat ../whole/mp4.mp4 && printf '\0\4\0\10free' && head -c 262144 /dev/zero && printf '\0\0\0\11uuidx'; } >long-padding.mp4
python3 -c 'import zipfile
with zipfile.ZipFile("last-field.zip", "w") as archive:
    archive.writestr("a", "x" * 200000)'
rsync -aS -- * "$MNT/inbox"
for name in *; do
    await "$PATIENCE_S" same "$name" "$MNT/$name"
    at_most "data of $name" "$(python3 -c 'import os, sys
print(os.lseek(os.open(sys.argv[1], os.O_RDONLY), 0, os.SEEK_HOLE))' "$MNT/$name")" $(($(stat -c %s "$name") - 1))
    equal "exit code for $name" "$(code_of_safe "$MNT/$name")" 0
done
python3 - last-field.zip "$MNT/inbox/no-middle.zip" <<'PYTHON'
import sys
with open(sys.argv[1], "rb") as source, open(sys.argv[2], "wb") as target:
    data = source.read()
    target.write(data[:16384])
    target.seek(180224)
    target.write(data[180224:])
PYTHON
await "$PATIENCE_S" are_waiting no-middle.zip
equal "exit code without the middle" "$(code_of_safe "$MNT/inbox/no-middle.zip")" 1
finds 'never written' "$WORK/said"

echo "== the statement about the disks does not follow a mirror to other disks"
mkdir "$WORK/mirror"
vs redundancy config cold_days=9 --mount "$MNT" >/dev/null
vs mirror "$MNT" "$WORK/mirror" >/dev/null
vs_umount
rm -r "$DATA"
vs_mount
vs mirror --restore "$WORK/mirror" "$MNT" >/dev/null
equal "restored settings" "$(vs redundancy config --json --mount "$MNT" | jq -c '[.cold_days, .redundant_storage]')" '[9,"no"]'
vs_umount
