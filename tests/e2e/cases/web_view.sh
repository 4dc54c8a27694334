#!/usr/bin/env bash
# An MKV plays in a real Chromium, which cannot open it: it begins at once, seeks, goes on without a storage directory
# and after a pause of the server.
. "$(dirname "$0")/../lib.sh"

for program in chromium chromedriver; do
    command -v $program >/dev/null || skip "$program is missing: apt-get install chromium chromium-driver"
done

port=0
serve() { # on the same port as before
    rm -f "$CASE_DIR/web.out" # what an earlier one said
    "$VSTACKFS" web "$MNT" --listen "127.0.0.1:$port" >"$CASE_DIR/web.out" 2>>"$CASE_DIR/vstackfs.err" &
    server=$!
    await "$PATIENCE_S" grep -q 'ready on' "$CASE_DIR/web.out"
    port=$(sed -n 's/.*:\([0-9]*\)$/\1/p' "$CASE_DIR/web.out")
}

vs_mount
make_film "$WORK/film.mkv" ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=320x180:rate=15:duration=160 -f lavfi -i sine=duration=160 \
    -map 0 -map 1 -map 1 -metadata:s:a:1 language=fra -vf noise=alls=30:allf=t -c:v libx264 -preset veryfast -b:v 1500k -g 30 -c:a aac
cp "$WORK/film.mkv" "$MNT/"
serve

mkfifo "$WORK/commands" "$WORK/commands.done"
PYTHONPATH=$ROOT/tests/e2e python3 "$ROOT/tests/e2e/web_view.py" "http://127.0.0.1:$port/" "$WORK/commands" &
browser=$!
for _ in 1 2 3; do
    read -r command <"$WORK/commands"
    case $command in
    'lose a store') lose_disks "$DATA/nodes/n2" ;;
    'stop the server') kill "$server" && await "$PATIENCE_S" process_gone "$server" ;;
    'start the server') serve ;;
    esac
    echo ok >"$WORK/commands.done"
done
wait $browser
