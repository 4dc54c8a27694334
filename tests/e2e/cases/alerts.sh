#!/usr/bin/env bash
# A change of the verdict runs a command and is posted to a URL. Failed deliveries are retried, text stays data, the URL
# stays secret, and a hung receiver blocks nothing.
. "$(dirname "$0")/../lib.sh"

# shellcheck disable=SC2016  # no shell may expand it
MNT=$CASE_DIR/'mnt$(false)`false`;"'
mkdir "$MNT"
setpriv --pdeathsig KILL python3 "$ROOT/tests/e2e/alert_receiver.py" "$WORK" &
await "$PATIENCE_S" test -s "$WORK/port"
printf '# the phone\r\n\r\n"http://127.0.0.1:%s/hook?token=hunter2" # secret\r\n' "$(cat "$WORK/port")" >"$WORK/url"
cat >"$WORK/command" <<'END'
#!/bin/sh
cd "$(dirname "$0")"
[ ! -e hang ] || { sleep 1000 & echo $! >hung.pid; wait; }
[ ! -e fail ] || exit 7
env >env
cat >>runs
END

# A receiver that cannot be used keeps neither the library nor the other receiver from working.
vs_mount --alert-command "$WORK/command" --alert-url-file "$WORK/url"
finds "not an executable file" "$CASE_DIR/vstackfs.out"
vs_refused "not an executable file" alert test --mount "$MNT"
chmod 700 "$WORK/command"
paste_remedy alert_settings restart
problems_of alert_settings | finds "chmod 600 $WORK/url"
vs_refused "chmod 600" alert test --mount "$MNT"
exists "$WORK/runs"
chmod 600 "$WORK/url"
cured_by_pasting alert_settings restart
vs_umount
rm "$WORK/runs"

# The proxy variables are for buckets only; nothing listens on that port.
mount_with_alerts() {
    AWS_SECRET_ACCESS_KEY=hunter2 http_proxy=http://127.0.0.1:1 no_proxy='' VSTACK_MIN_TIMEOUT=$((5 * PATIENCE_S)) \
        vs_mount --alert-command "$WORK/command" -o "alert-url-file=$WORK/url,alert-interval=1"
}
mount_with_alerts

# received FILE FILTER: one of the alerts in it matches.
received() {
    jq -es "any($2)" "$WORK/$1" >/dev/null
}

# ---- a test alert --------------------------------------------------------------------------------

equal "a test" "$(vs alert test --mount "$MNT")" $'alert command: delivered\nalert url: delivered'
received posts '.event == "test" and .path == "/hook?token=hunter2" and .types == ["application/json"]'
equal "the mount point" "$(jq -rs '.[0].mountpoint' "$WORK/runs")" "$MNT"
finds -xF "VSTACK_MOUNTPOINT=$MNT" "$WORK/env"
vs restart "$MNT" >/dev/null
equal "a test in the next worker" "$(vs alert test --mount "$MNT")" $'alert command: delivered\nalert url: delivered'
touch "$WORK/fail"
vs_refused "exited with status 7" alert test --mount "$MNT"
vs_refused "the service has failed" alert test --mount "$MNT"

# ---- a fault while both receivers fail, and its end ----------------------------------------------

vs_umount
rm "$WORK/fail.seen"
mv "$DATA/nodes/n2" "$WORK/n2"
mount_with_alerts
await "$PATIENCE_S" exists "$WORK/fail.seen"
rm "$WORK/fail"
for file in posts runs; do
    await "$PATIENCE_S" received $file '.event == "change" and .state == "degraded" and .nodes == "n2" and (.text | test("n2"))'
done
mkdir "$WORK/new"
vs node replace n2 "$WORK/new" --mount "$MNT"
for file in posts runs; do
    await "$PATIENCE_S" received $file '.event == "change" and .state == "ok" and .previous_state == "degraded"'
done

# ---- both receivers hang -------------------------------------------------------------------------

touch "$WORK/hang"
echo '{"command":"alert-test"}' >"$MNT/.vstack/control"
await "$PATIENCE_S" test -e "$WORK/hang.seen" -a -s "$WORK/hung.pid"
echo text >"$MNT/file"
! finds -a hunter2 "/proc/$(vs_pid)/cmdline" || fail "the URL is in the arguments"
vs_umount # A delivery would time out long after this gives up.
await "$PATIENCE_S" process_gone "$(cat "$WORK/hung.pid")"
! finds hunter2 "$DATA/vstackfs.log" "$CASE_DIR/vstackfs.err" "$WORK/env" "$WORK/runs" || fail "a secret has leaked"

vs_mount
vs_refused "sends no alerts" alert test --mount "$MNT"
