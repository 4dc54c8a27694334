#!/usr/bin/env bash
# Two visits in a real Chromium, by the name in the server's certificate. A user who is tied to a Unix user has that user's
# access. After a restart of the browser and of the mount, an administrator is still signed in, sees lost files by name,
# releases a hold, and undoes changes in the whole library.
. "$(dirname "$0")/../lib.sh"
need_root "it acts as other users"

export PYTHONPATH=$ROOT/tests/e2e MNT WORK VSTACKFS
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

port=0 # The second visit needs the same one, because it is in the name of the cookie.
visit() {
    vs_mount --web "127.0.0.1:$port" --web-tls "$WORK/tls" --web-users "$WORK/users"
    port=$(sed -n 's|.* https://127.0.0.1:\([0-9]*\)/$|\1|p' "$CASE_DIR/vstackfs.out" | tail -n 1)
    python3 "$ROOT/tests/e2e/web_household.py" "$1" "$port"
}

chmod 755 "$CASE_DIR"
vs web-cert "$WORK/tls" nas.home >"$WORK/said"
"$VSTACKFS" web-user add anna --role administer --web-users "$WORK/users" <<<'correct horse'
"$VSTACKFS" web-user add ben --role upload --unix-user games --web-users "$WORK/users" <<<'correct horse'
vs_mount
mkdir "$MNT"/{Closed,Shared}
chmod 700 "$MNT/Closed"
chgrp games "$MNT/Shared" "$MNT/inbox"
chmod 2775 "$MNT/Shared" "$MNT/inbox"
ln -s Shared "$MNT/Kids"
echo secret >"$MNT/Closed/diary.txt"
echo letter >"$WORK/letter.txt"
cp "$(make_video mp4 small)" "$MNT/Wedding.mp4"
vs trash policy "$MNT/Closed" hold
vs_umount

visit first
equal "the upload" "$(stat -c '%U:%G %A' "$MNT/Shared/letter.txt")" "games:games -rw-rw-r--"
rm "$MNT/Closed/diary.txt"
vs_umount

rm -r "$DATA"/nodes/n[123]
visit second
equal "the file that came back" "$(cat "$MNT/Closed/diary.txt")" secret
