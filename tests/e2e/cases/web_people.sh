#!/usr/bin/env bash
# People in the page that `vstackfs setup` has started, in a real Chromium: an administrator adds one, who works in their
# folders and changes their password, which the share then wants too. On a new system disk they have the same folders, and
# their removal signs them out. SHOTS names a directory for screenshots.
# limit: 900
. "$(dirname "$0")/../nas_lib.sh"
export PYTHONPATH=$ROOT/tests/e2e WORK
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

in_browser() { # STEP...
    local init
    read -r init <"$CASE_DIR/$NAS/init"
    nsenter --target "$init" --net python3 "$ROOT/tests/e2e/web_people.py" https://127.0.0.1:8080/ "$@"
}

for name in a b c d e; do new_disk $name; done
nas_install nas
nas_setup --disk=/dev/disk/by-id/{a,b,c,d,e} --user anna --password-file /case/password --alert-url-file /case/url
cp "$(make_video mp4 small)" "$WORK/cut.mp4"
# shellcheck disable=SC2016  # a script for the machine
nas sh -ec 'cd /mnt/videos; umask 002
    mkdir -p "Clients/<b>Acme" Clients/secret Stock
    for name in Clients/secret/secret-cut Stock/sea; do cp /case/cut.mp4 $name.mp4; done
    echo text >Clients/secret/secret-deleted; rm Clients/secret/secret-deleted'

in_browser add work change_password
nas smbclient //127.0.0.1/Stock -U 'carl%battery staple' -c ls | finds sea.mp4
refute nas smbclient //127.0.0.1/Stock -U "carl%$PASSWORD" -c ls
equal "the upload" "$(nas stat -c '%U %G %a' '/mnt/videos/Clients/<b>Acme/final.mp4')" "carl media 664"

# Another account has carl's id there.
uid=$(nas id -u carl)
nas_install new
nas useradd --uid "$uid" intruder
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
nas vstackfs recover --yes
nas_setup --user anna --password-file /case/password --alert-url-file /case/url
refute nas setpriv --reuid intruder --regid intruder --init-groups ls "/mnt/videos/.vstack/folders/$(nas stat -c %i /mnt/videos/Stock)"
in_browser new_password remove
nas cmp /case/cut.mp4 '/mnt/videos/Clients/<b>Acme/final.mp4'
