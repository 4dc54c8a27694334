# shellcheck shell=bash
# card_round_trip CARD LIBRARY SCRATCH: moves what a camera has written into the library, and tries the way back.
card_round_trip() {
    local name=DCIM/100MEDIA
    mkdir -p "$1/$name" "$1/MISC" "$2/Holiday"
    cp "$WORK/video.mkv" "$1/$name/DJI_0001.MKV"
    echo subtitle >"$1/$name/Café at night.srt"
    touch -d '2021-07-08 09:10:12' "$1/$name"/*
    cp -a "$1/DCIM" "$3/"

    "$VSTACKFS" redundancy config redundant_storage=yes --mount "$2" >/dev/null
    "$VSTACKFS" import --move "$1" "$2/Holiday"
    diff -r "$3/DCIM" "$2/Holiday/DCIM"
    [ "$(stat -c '%Y %a' "$2/Holiday/$name"/*)" = "$(stat -c '%Y %a' "$3/$name"/*)" ]
    [ -d "$2/Holiday/MISC" ]
    [ -z "$(ls -A "$1")" ]

    # The card keeps no modes. A private file must stay, or it would be open to all.
    echo secret >"$2/Holiday/private"
    chmod 600 "$2/Holiday/private"
    if "$VSTACKFS" export --move "$2/Holiday" "$1"; then return 1; fi
    diff -r "$3/DCIM" "$1/DCIM"
    [ "$(ls -A "$2/Holiday")" = private ]
    [ ! -e "$1/private" ]
}
