#!/usr/bin/env bash
# Each view and dialog of the web page in a real Chromium, on a desktop and a phone, light and dark: axe finds no violation,
# and nothing is wider than the screen. With SHOTS=DIR it keeps a picture of each; `make screenshots` takes those of the manual.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../smart_lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK VSTACKFS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"
AXE=$("$ROOT/tests/tools/js_tools.sh")/node_modules/axe-core/axe.min.js
[ -e "$AXE" ] || skip "axe is not installed: tests/tools/js_tools.sh --install"
export AXE

at_exit() {
    unmount_small_disks "$CASE_DIR"/disk?
}
# pictures SIZE COUNT PATTERN: landscapes in different colours.
pictures() {
    ffmpeg -nostdin -v error -f lavfi -i "color=size=$1:rate=1" -frames:v "$2" -vf "format=gbrp,geq=$(
        hill='gt(Y/H,0.68+0.09*sin(X/W*5+N*2))' ridge='gt(Y/H,0.55+0.12*sin(X/W*3+N))' sun='lt(hypot(X-W*(0.3+0.2*mod(N,3)),Y-H*0.27),H*0.07)'
        for channel in r:40:150:250 g:50:110:225 b:70:90:190; do
            IFS=: read -r name dark sky light <<<"$channel"
            printf "%s='if(%s,%s*0.6,if(%s,%s*1.5,if(%s,250,%s+(%s-%s)*Y/H*1.6)))':" "$name" "$hill" "$dark" "$ridge" "$dark" "$sun" "$sky" "$light" "$sky"
        done
    )i=n,hue=h=67*n" "$3"
}

disks=()
for n in 1 2 3 4 5 6; do
    smart_disk "$CASE_DIR/disk$n"
    disks+=(--disk "$CASE_DIR/disk$n")
done
vs_mount "${disks[@]}" --repair-after 3600 --web 127.0.0.1:0 --web-users "$WORK/users"
clip=$(make_video mp4 small)
mkdir -p "$MNT"/{Films,"Family/Lake trip",Series} "$CASE_DIR/offsite"
pictures 200x300 12 "$WORK/poster%d.jpg"
pictures 300x200 9 "$MNT/Family/Lake trip/IMG_410%d.jpg"
n=0
for title in 'A Field in Winter' 'Amber Coast' 'Below the Orchard' 'Cold Orbit' 'Dust and Copper' 'Harbour of Glass' 'Kite Season' \
    'Last Tram North' 'Paper Mountains' 'Signal Nine' 'The Lamplighter' 'The Salt Road'; do
    cp "$clip" "$MNT/Films/$title.mp4"
    cp "$WORK/poster$((++n)).jpg" "$MNT/Films/$title.jpg"
done
cp "$clip" "$MNT/Family/Lake trip/IMG_4110.mp4"
await "$PATIENCE_S" vattr "$MNT/Family/Lake trip/IMG_4110.mp4" duration
cp -r "$MNT/Family/Lake trip" "$MNT/Family/Rough cuts"
rm -r "$MNT/Family/Rough cuts" "$MNT/Films/Cold Orbit."*
vs mirror "$MNT" "$CASE_DIR/offsite" >/dev/null
vs scrub --wait --mount "$MNT" >/dev/null
python3 "$ROOT/tests/e2e/web_screens.py" "$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")"
