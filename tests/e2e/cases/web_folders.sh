#!/usr/bin/env bash
# An administrator sets the limit and the other settings of folders in a real Chromium, and nobody else may. SHOTS names a
# directory for screenshots.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../folder_lib.sh"
export PYTHONPATH=$ROOT/tests/e2e
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

status_of() { curl -sS --noproxy '*' -o "$WORK/response" -w '%{http_code}' "$@"; }

vs_mount
mkdir "$MNT"/{Cameras,Family}
make_bytes "$MNT/Cameras/clip" $((3 * MIB))
vs folder "$MNT/Family" limit=1G
for user in anna:administer uma:upload; do
    "$VSTACKFS" web-user add "${user%:*}" --role "${user#*:}" --web-users "$WORK/users" <<<'correct horse'
done
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
url=http://$(sed 's/.* //' "$WORK/ready")

equal "signing in" "$(status_of -c "$WORK/uma" -d '{"name": "uma", "password": "correct horse"}' "$url/sign-in")" 200
equal "the list" "$(status_of -b "$WORK/uma" "$url/api/folder-settings")" 403
for route in 'folder-settings?inode=1&limit=1' 'trash-policy?path=Family&policy=off'; do
    equal "$route" "$(status_of -X POST -b "$WORK/uma" "$url/api/$route")" 403
done

python3 "$ROOT/tests/e2e/web_folders.py" "$url/"
settings_are "afterwards" "Cameras $((4096 << 30)) no home no-hold" "Family hold"
