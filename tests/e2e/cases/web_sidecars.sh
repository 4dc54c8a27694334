#!/usr/bin/env bash
# A video that is renamed in the web interface takes its sidecar files along, and no others.
. "$(dirname "$0")/../lib.sh"

vs_mount --web 127.0.0.1:0 --web-manage
url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")

create() { for name; do echo "$name" >"$MNT/$name"; done; }
move() { # FROM TO SIDECARS_LEFT
    equal "left by $1" "$(curl -fsS --noproxy '*' -X POST "${url}api/move?path=$1&to=$2" | jq .sidecars_left)" "$3"
}
holds() { equal "the content of $1" "$(cat "$MNT/$1")" "$2"; }

suffixes=(.srt .nfo .idx .sub .sup .eng.smi .default.en.forced.ass .en.hi.srt '.English Commentary.en.mp3' .mka
    -poster.jpg -fanart-2.png M01.XML)
others=(A.2.mkv A.2.en.srt A2.srt A-1.jpg A-2024.jpg A.beach.jpg A.0001.png A.txt)
create A.mkv "${suffixes[@]/#/A}" "${others[@]}"
mkdir "$MNT/dir"
move A.mkv dir/B.mkv 0
for suffix in "${suffixes[@]}"; do holds "dir/B$suffix" "A$suffix"; done
for name in "${others[@]}"; do holds "$name" "$name"; done

# The new name begins with the old one, or differs only in its extension.
create C.mkv C.cut.srt
move C.mkv C.cut.mkv 0
move C.cut.mkv C.cut.mp4 0
holds C.cut.cut.srt C.cut.srt

# Files that must stay are counted: another video shares them, or their new name is taken.
create D.mkv D.mp4 D.srt F.srt
move D.mkv E.mkv 1
move D.mp4 F.mp4 1
holds D.srt D.srt
holds F.srt F.srt

# A sound track takes nothing from its video.
create G.mkv G.mp3 G.srt
move G.mp3 H.mp3 0
holds G.srt G.srt

# The halves of a Live Photo follow each other, with their sidecar files. A longer video stays when its photo moves.
for seconds in 3 9; do
    ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=160x90:rate=5:duration=$seconds -vf noise=alls=60:allf=t -crf 10 \
        -preset ultrafast "$MNT/IMG_000$seconds.MOV"
    create IMG_000$seconds.{HEIC,AAE}
    await "$PATIENCE_S" vattr "$MNT/IMG_000$seconds.MOV" duration
done
other_half() { curl -fsS --noproxy '*' "${url}api/deletion?path=$1" | jq -r .other_half; }
move IMG_0003.HEIC dir/Live.HEIC 0
move IMG_0009.HEIC dir/Still.HEIC 0
equal "moved" "$(cd "$MNT/dir" && echo Live.* Still.*)" "Live.AAE Live.HEIC Live.MOV Still.HEIC"
move dir/Still.HEIC IMG_0009.HEIC 0
equal "other halves" "$(other_half dir/Live.HEIC) $(other_half dir/Live.MOV) $(other_half IMG_0009.HEIC)" "dir/Live.MOV dir/Live.HEIC null"
