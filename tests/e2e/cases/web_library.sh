#!/usr/bin/env bash
# Managing the library from the web interface: who may, what paths cannot reach, and each action in a real Chromium.
. "$(dirname "$0")/../lib.sh"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK VSTACKFS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

vs_mount --web 127.0.0.1:0
open=$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")
open=${open%/}
for user in anna:administer uma:upload bob:watch; do
    "$VSTACKFS" web-user add "${user%:*}" --role "${user#*:}" --web-users "$WORK/users" <<<'correct horse'
done
refute "$VSTACKFS" web-user add Anna --web-users "$WORK/users" <<<'correct horse'
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/private" &
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-manage >"$WORK/managed" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/private"
await "$PATIENCE_S" grep -q 'ready on' "$WORK/managed"
private=http://$(sed 's/.* //' "$WORK/private") managed=http://$(sed 's/.* //' "$WORK/managed")

add_video() { # NAME SECONDS BITRATE MODIFIED
    ffmpeg -nostdin -v error -y -f lavfi -i "testsrc2=size=160x90:rate=5:duration=$2" -c:v libx264 -preset ultrafast \
        -b:v "$3" -minrate "$3" -maxrate "$3" -bufsize "$3" -nal-hrd cbr -f matroska "$WORK/video"
    touch -d "$4" "$WORK/video"
    cp -p "$WORK/video" "$MNT/$1"
    await "$PATIENCE_S" vattr "$MNT/$1" duration
}
mkdir "$MNT/Series"
add_video $'Caf\xe9.mkv' 1 4M 2020-03-01 # not UTF-8
add_video Zoo.mp4 4 400k 2019-03-01
add_video Léon.mp4 3 400k 2021-03-01
add_video 'Ärger im Hafen.mp4' 2 400k 2018-03-01
add_video Series/Pilot.mp4 1 1M 2017-03-01
chmod 640 "$MNT/Zoo.mp4" # does not make it recently added
touch "$MNT"/Léon{.en.srt,.Extended.srt,-poster.jpg}

answers() { # STATUS CURL_ARGUMENT...
    equal "${*:2}" "$(curl -sS --noproxy '*' -o "$WORK/answer" -w '%{http_code}' "${@:2}")" "$1"
}
for user in uma bob; do
    answers 200 -c "$WORK/$user" -d "{\"name\": \"$user\", \"password\": \"correct horse\"}" "$private/sign-in"
done
for route in 'move?path=Zoo.mp4&to=x' 'delete?path=Zoo.mp4' 'redundancy?path=Zoo.mp4&scheme=replicate:3' \
    'restore?path=x' 'drain?node=n1' scrub drill check 'undo?since=1' release empty-trash 'node?action=remove&node=n1'; do
    answers 403 -X POST "$open/api/$route"
    finds web-manage <"$WORK/answer"
    answers 401 -X POST "$private/api/$route"
    answers 403 -X POST -b "$WORK/uma" "$private/api/$route"
    answers 403 -X POST -H 'Origin: http://other.example' "$managed/api/$route"
    answers 403 -X POST -H 'Sec-Fetch-Site: cross-site' "$managed/api/$route"
done
answers 403 -X POST -b "$WORK/bob" "$private/api/folder?path=x"
answers 403 -b "$WORK/uma" -d '{"name": "uma", "role": "administer"}' "$private/api/users"
answers 403 -b "$WORK/uma" "$private/api/links"
answers 403 "$managed/api/users"
answers 401 -d '{"name": "uma", "password": "wrong", "new_password": "something else"}' "$private/sign-in"
answers 400 -X POST "$managed/api/node?action=add&disk=$WORK"
answers 400 -X POST "$managed/api/node?action=remove&node=--give-up-files"
answers 404 "$managed/api/delete?path=Zoo.mp4"
answers 200 "$managed/api/redundancy?path=Zoo.mp4&scheme=replicate:3"
equal "a GET changes nothing" "$(jq -r .scheme "$WORK/answer")" auto

mkdir "$WORK/outside" "$MNT/Links"
touch "$WORK/outside/keep"
ln -s "$WORK/outside" "$MNT/Links/out"
ln -s ../.vstack "$MNT/Links/control"
ln -s ../.vstack/status "$MNT/Links/status"
ln -s ../Zoo.mp4 "$MNT/Links/video"
for refused in 400: 400:../x 400:/x 400:.vstack/control 403:inbox 403:inbox/x 403:Links/out/keep 403:Links/control/x; do
    for route in delete?path folder?path move?to=x\&path move?path=Zoo.mp4\&to redundancy?scheme=auto\&path; do
        answers "${refused%:*}" -X POST "$managed/api/$route=${refused#*:}"
    done
done
for route in file?path=Links/status file?path=Links/control/live api/list?path=Links/control file?path=Links/out/keep; do
    answers 404 "$managed/$route"
done
answers 200 "$managed/file?path=Links/video"
answers 400 -X POST "$managed/api/move?path=Series&to=Series/inner"
answers 400 -X POST "$managed/api/move?path=Zoo.mp4&to=.hidden"
answers 200 -X POST "$managed/api/delete?path=Links"
absent "$MNT/Links"
exists "$WORK/outside/keep"

python3 "$ROOT/tests/e2e/web_library.py" "$private" "$open"

# The index of the search follows a file that is published from the inbox.
mkdir -p "$MNT/Later" "$MNT/inbox/Later"
is_found() { curl -sS --noproxy '*' "$open/api/search?q=latecomer" | jq -e '.total == 1'; }
refute is_found
cp "$WORK/video" "$MNT/inbox/Later/Latecomer.mkv"
await "$PATIENCE_S" is_found

# The command behind "Scrub", on a mount's own disks.
scrubbed_after() { vs_status "[.nodes[].verified_s > $1] | all"; }
await "$PATIENCE_S" scrubbed_after 0
last=$(vs_status '[.nodes[].verified_s] | max')
clock_has_passed() { [ "$(date +%s)" -gt "$last" ]; }
await "$PATIENCE_S" clock_has_passed
vs scrub --mount "$MNT" | finds 'n5: scrub started'
await "$PATIENCE_S" scrubbed_after "$last"
refute vs scrub --mount "$MNT" n9
