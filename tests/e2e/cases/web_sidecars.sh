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
others=(A.2.mkv A.2.en.srt A2.srt A-2024.jpg A.0001.png A.txt)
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
