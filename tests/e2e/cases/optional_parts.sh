#!/usr/bin/env bash
# Neither a taken port nor a folder that Docker has made keeps the library down. A mount that cannot start sends one alert, and
# another when it is back. Alerts go by e-mail, too.
[ -n "${UNSHARED:-}" ] || [ "$(id -u)" -ne 0 ] || UNSHARED=1 exec unshare --mount "$BASH" "$0"
. "$(dirname "$0")/../lib.sh"
need_root "it has a /run and a sendmail of its own"
for private in /run /usr/local/sbin; do mount -t tmpfs -o mode=755 private $private; done

install /dev/stdin /usr/local/sbin/sendmail <<END
#!/usr/bin/env python3
import email, email.policy, json, sys
raw = sys.stdin.buffer.read()
assert raw.isascii() and max(map(len, raw.splitlines())) < 200
mail = email.message_from_bytes(raw, policy=email.policy.strict)
with open("$WORK/mails", "a") as file:
    print(json.dumps({"argv": sys.argv[1:], "to": mail["To"], "subject": mail["Subject"], "text": mail.get_content()}), file=file)
END
setpriv --pdeathsig KILL python3 "$ROOT/tests/e2e/alert_receiver.py" "$WORK" &
await "$PATIENCE_S" test -s "$WORK/port"
port=$(<"$WORK/port")
alerts=(--alert-url "http://127.0.0.1:$port/" --alert-interval 1)
posts_are() { [ "$(jq -r '"\(.previous_state)>\(.state):\(.cause)"' "$WORK/posts" | xargs -d '\n')" = "$1" ]; }

echo "== another program has the port of the page"
mkdir "$WORK/other"
setpriv --pdeathsig KILL python3 "$ROOT/tests/e2e/alert_receiver.py" "$WORK/other" &
other=$!
await "$PATIENCE_S" test -s "$WORK/other/port"
page=127.0.0.1:$(<"$WORK/other/port")
vs_mount --web "$page" "${alerts[@]}"
finds 'without its web page: .*in use' "$CASE_DIR/vstackfs.out"
echo wedding >"$MNT/video"
await "$PATIENCE_S" jq -e 'select(.cause == "web_page")' "$WORK/posts"
paste_remedy web_page restart
problems_of web_page | finds 'in use'
kill $other
wait $other || :
cured_now_by web_page true # It starts by itself.
curl -sSf --noproxy '*' -o /dev/null "http://$page/"
kill -KILL "$(pgrep -P "$(vs_pid)" -f -- --page)"
await "$PATIENCE_S" grep -q 'the web page has exited' "$DATA/vstackfs.log"
await "$PATIENCE_S" curl -sSf --noproxy '*' "http://$page/"
vs_umount
rm "$WORK/posts"

echo "== empty folders in the mount point"
mkdir -p "$MNT/Movies/4K" "$MNT/Shows"
vs_mount "${alerts[@]}"
equal "the video" "$(<"$MNT/video")" wedding
vs_refused 'mounted already' "${alerts[@]}" --data "$DATA" "$MNT"
vs_umount
mount -t tmpfs disk "$MNT/Shows"
vs_refused 'its files .Shows' --data "$DATA" "$MNT"
umount "$MNT/Shows"
absent "$WORK/posts"

echo "== a file there; the start is repeated, and the receiver is away at first"
touch "$MNT/Movies/4K/clip" "$WORK/fail"
for _ in 1 2 3; do
    vs_refused 'its files .Movies' "${alerts[@]}" --data "$DATA" "$MNT"
    rm -f "$WORK/fail"
done
posts_are 'unknown>down:not_mounted'
jq -r .text "$WORK/posts" | finds 'its files .Movies'
rm -r "${MNT:?}"/*
vs_mount "${alerts[@]}"
await "$PATIENCE_S" posts_are 'unknown>down:not_mounted down>ok:none'
vs_umount
rm "$WORK/posts"

echo "== the metadata is missing; by e-mail"
mv "$DATA/meta" "$WORK/meta"
vs_refused 'metadata is missing' --alert-url anna+nas@example.org --data "$DATA" "$MNT"
equal "the e-mail" "$(jq -c '[.argv, .to, .subject]' "$WORK/mails")" \
    "[[\"-i\",\"anna+nas@example.org\"],\"anna+nas@example.org\",\"V-Stack is down ($HOSTNAME)\"]"
jq -r .text "$WORK/mails" | finds -F "its metadata is missing: $DATA/meta;"
mv "$WORK/meta" "$DATA/meta"
rm "$WORK/mails" /run/vstack-outage-*
MNT=$CASE_DIR/'Vidéos = . '
mkdir "$MNT"
vs --alert-url mailto:anna@example.org --data "$DATA" "$MNT"
vs alert test --mount "$MNT"
jq -r .text "$WORK/mails" | finds -F "$MNT is"
printf '#!/bin/sh\nexit 75\n' >/usr/local/sbin/sendmail
vs_refused 'exited with status 75' alert test --mount "$MNT"
vs umount "$MNT"
for address in mailto:-oQ@example.org 'mailto:a@example.org,b@example.org' 'mailto:|cat@example.org' mailto:root; do
    vs --alert-url "$address" --data "$DATA" "$MNT" | finds 'the form NAME@HOST'
    vs umount "$MNT"
done
