#!/usr/bin/env bash
# The web page gets the pictures and sounds of films that browsers cannot open, from the beginning and from the middle;
# of the others it learns why there is no stream.
. "$(dirname "$0")/../lib.sh"

ask() { curl -sS --noproxy '*' "$@"; }
info() { ask --url-query "path=$1" "$url/view/info" | jq -er "$2"; }

vs_mount --web 127.0.0.1:0
url=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")
url=${url%/}
for c in "${CONTAINERS[@]}"; do
    film=$(make_video "$c" small)
    cp "$film" "$MNT/"
    film=${film##*/}
    case $c in
    webm | ogv | wmv | mpg)
        info "$film" '.trouble, .file' >"$WORK/said"
        grep -q '^Browsers can' "$WORK/said" || fail "$film: $(cat "$WORK/said")"
        grep -qxF "$MNT/$film" "$WORK/said" || fail "$film: the page does not say where it is"
        ;;
    *)
        whole=$("$ROOT/tests/e2e/view_stream.py" "$url" "$MNT" "$film" 0)
        equal "the pictures of $film" "${whole% *}" 100
        part=$("$ROOT/tests/e2e/view_stream.py" "$url" "$MNT" "$film" 3)
        echo "$film: $whole; from 3 s on: $part"
        at_most "the pictures of $film from 3 s on" "${part% *}" "$([[ $c == ts ]] && echo 100 || echo 52)"
        ;;
    esac
done

# What is no film, no path and no view is a sentence.
echo text >"$MNT/text.mkv"
equal "a text" "$(info text.mkv .trouble)" "This file is not a video."
equal "a missing film" "$(info nothing.mkv .code)" missing
equal "a command of the mount" "$(info .vstack/status .code)" path
equal "a view that has ended" "$(ask "$url/view/next?id=0" | jq -r .code)" ended

# A view that is watched does not keep people from unmounting.
film=$(make_video mkv)
cp "$film" "$MNT/"
id=$(ask --url-query "path=${film##*/}" "$url/view/open?player=p1" | jq -er .id)
ask -o /dev/null "$url/view/next?id=$id"
vs_umount
