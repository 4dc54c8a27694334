#!/usr/bin/env bash
# In a real Chromium, on a desktop and a phone: each action of the page does what it says, also if the server is slow or fails.
# SHOTS names a directory for screenshots.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_root "it acts as another user"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK VSTACKFS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

encode() { ffmpeg -nostdin -v error -f lavfi -i "testsrc2=size=160x90:rate=5:duration=$2" "${@:3}" "$WORK/$1"; }
encode short.mov 3 -vf noise=alls=60:allf=t -crf 10 -preset ultrafast -pix_fmt yuv420p # too large for the metadata
encode long.mov 60 -preset ultrafast -pix_fmt yuv420p
encode photo.jpg 1 -frames:v 1
python3 "$ROOT/tests/e2e/heic_of_ios18.py" "$WORK/ios18.heic"
make_bytes "$WORK/garbage" 300000
pkg-config --atleast-version=1.18 libheif || export HAS_OLD_LIBHEIF=1

# What "earlier" means in the page's steps has happened two hours ago.
chmod 755 "$CASE_DIR"
set_clock -2
mount_with_clock
for screen in desktop phone; do
    mkdir -p "$MNT/$screen"/{Series/Extras,Phone/Sorted}
    (
        cd "$MNT/$screen"
        for name in Series/{1,2,3,4,5}.txt Series/Extras/6.txt Old{.srt,-poster.jpg}; do echo "$name" >"$name"; done
        rm Series/3.txt
        for name in Old.mp4 Damaged.mp4 Phone/IMG_000{1,2,3}.MOV; do cp "$WORK/short.mov" "$name"; done
        for name in Phone/IMG_000{0,4}.MOV; do cp "$WORK/long.mov" "$name"; done
        for name in Phone/IMG_000{1,2,3,4}.JPG Old-{1,2}.jpg; do cp "$WORK/photo.jpg" "$name"; done
    )
done
mkdir "$MNT/Many" "$MNT/Other"
python3 -c 'import shutil, sys; [shutil.copyfile(sys.argv[1], f"{sys.argv[2]}/shot {n}.jpg") for n in range(1, 231)]' "$WORK/photo.jpg" "$MNT/Many"
cp "$WORK/photo.jpg" "$MNT/Other/a.jpg"
cp "$WORK/ios18.heic" "$MNT/Other/b.heic"
described
set_clock 0
for screen in desktop phone; do cp "$WORK/garbage" "$MNT/$screen/Damaged.mp4"; done
await "$PATIENCE_S" status_is .trash.held_files 2

add_user() { "$VSTACKFS" web-user add "$@" --web-users "$WORK/users" <<<'correct horse'; }
add_user anna --role administer
add_user tina --role administer --unix-user games
add_user bob
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
python3 "$ROOT/tests/e2e/web_actions.py" "http://$(sed 's/.* //' "$WORK/ready")/"
