#!/usr/bin/env bash
# Players open and seek on the mount: ffprobe, mpv, VLC as another user, and frame for frame with ffmpeg.
. "$(dirname "$0")/../lib.sh"
need_nobody # VLC refuses to run as root

vs_mount
for c in mkv mp4 mp4last mp4frag webm ts avi mpg; do
    film=$(make_video "$c")
    cp "$film" "$MNT/inbox/"
    await "$PATIENCE_S" vs_info "$MNT/${film##*/}" '.duration_ms > 0' # it is described in the background
done
vs_remount # nothing is in a cache

probe() {
    ffprobe -v error -show_format -show_streams "$1" | grep -v '^filename='
}
# frames FILE SECOND...: hashes of the ten coded pictures from there on, as a player finds them. Decoding them would
# say nothing more of the bytes.
frames() {
    local film=$1 at
    local inputs=() outputs=() i=0
    shift
    for at in "$@"; do
        inputs+=(-ss "$at" -i "$film")
        outputs+=(-map "$i:v:0" -c copy -frames:v 10 -f framemd5 "pipe:1")
        i=$((i + 1))
    done
    ffmpeg -nostdin -v error "${inputs[@]}" "${outputs[@]}" | sort # they are written in any order
}
# once FILM FUNCTION ARGUMENT...: what the function says of the original, which is kept like the film itself.
version=$(ffmpeg -version)
said_into() { "${@:2:$#-2}" >"${!#}"; }
once() {
    (cd "$VIDEOS" && make_film "$WORK/once" said_into "$version $(declare -f "$2") $(xxh128sum -q <"$1")" "$2" "${1##*/}" "${@:3}")
    cat "$WORK/once"
}
for c in mkv mp4 mp4last mp4frag webm ts avi mpg; do
    film=$(make_video "$c")
    name=$(basename "$film")
    known=$(once "$film" probe)
    equal "ffprobe of $name" "$(probe "$MNT/$name")" "$known"
    equal "frames of $name" "$(frames "$MNT/$name" 0 21.5 4 28)" "$(once "$film" frames 0 21.5 4 28)"
    # xattr and info know what it is
    ms=$(awk -F= '$1 == "duration" { s = $2 } END { printf "%.0f", s * 1000 }' <<<"$known") # the format's comes last
    said=$(vs_info "$MNT/$name" .duration_ms)
    at_least "duration of $name, ms" "$said" $((ms - 300))
    at_most "duration of $name, ms" "$said" $((ms + 300))
done

if command -v mpv >/dev/null; then
    for c in mkv mp4last ts; do
        name=$(basename "$(make_video $c)")
        for at in 0 50% 90%; do
            mpv --no-config --vo=null --ao=null --untimed --start=$at --frames=30 "$MNT/$name" \
                >"$WORK/mpv.log" 2>&1 || fail "mpv on $name at $at: $(tail -n 3 "$WORK/mpv.log")"
            grep -q 'VO: \[null\]' "$WORK/mpv.log" || fail "mpv showed no picture of $name: $(cat "$WORK/mpv.log")"
            refute grep -Ei 'error|invalid|fail' "$WORK/mpv.log"
        done
    done
else
    echo "mpv is not installed"
fi

if command -v cvlc >/dev/null; then
    mkdir -m 777 "$WORK/vlc"
    for c in mkv mp4 ts; do
        name=$(basename "$(make_video $c)")
        out=/tmp/vstack-vlc-$$-$c.ts
        # VLC reads the whole film and writes what it understood of it
        as_nobody env HOME="$WORK/vlc" XDG_RUNTIME_DIR="$WORK/vlc" timeout "$PATIENCE_S" cvlc --no-repeat --play-and-exit \
            --sout "#std{access=file,mux=ts,dst=$out}" "$MNT/$name" vlc://quit >"$WORK/vlc.log" 2>&1 ||
            fail "vlc on $name: $(tail -n 5 "$WORK/vlc.log")"
        got=$(ffprobe -v error -select_streams v:0 -count_packets -show_entries stream=nb_read_packets \
            -of csv=p=0 "$out" | sed -n 1p)
        rm -f "$out"
        at_least "pictures VLC read from $name" "${got%%,*}" 740
    done
else
    echo "VLC is not installed"
fi
# Ten players at once, each somewhere else.
film=$(make_video mkv)
players=()
for i in 0 3 6 9 12 15 18 21 24 27; do
    frames "$MNT/$(basename "$film")" $i >"$WORK/frames-$i" &
    players+=($!)
done
for p in "${players[@]}"; do wait "$p"; done
equal "frames, ten players" "$(sort "$WORK"/frames-*)" "$(once "$film" frames 0 3 6 9 12 15 18 21 24 27)"
