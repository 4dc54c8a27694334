#!/usr/bin/env bash
# `doctor` names the line of each mistake in a unit's settings, and finds none in a correct file. systemd.sh tests the unit.
. "$(dirname "$0")/../lib.sh"
export VSTACK_CONFIG_DIR=$WORK

# has_mistakes LINES TEXT
has_mistakes() {
    printf '%b' "$2" >"$conf"
    reported vs doctor --json "$MNT" | jq -r '.findings[] | select(.check == "settings").what' >"$WORK/found"
    equal "lines with mistakes in $2" "$(sed "s|^$conf:||; s/:.*//" "$WORK/found" | xargs)" "$1"
    refute grep hunter2 "$WORK/found"
}

vs_mount
conf=$WORK/mount.conf
has_mistakes '' "$(cat "$ROOT/packaging/mount.conf")"
has_mistakes '' '\xef\xbb\xbf# from Windows\r\n\r\nDATA = /a\r\n'
has_mistakes '' 'OPTIONS=--disk /a \\\n  --disk "/disk #2" --disk /c#\n; a comment\nhttps_proxy=hunter2'
has_mistakes '' 'OPTIONS="--disk /a\n  --disk /b"\nMOUNTPOINT="/videos #1"\n'

has_mistakes 4 'OPTIONS=--disk /a \\\n  --disk /b\n\nOPTIONS=hunter2\n'
has_mistakes '2 3' 'OPTIONS=--disk /a\n  --disk /hunter2\n  --disk=/c\n'
has_mistakes 2 'OPTIONS=--disk /a \\ \n  --disk /b\n'
has_mistakes 2 'OPTIONS=--disk /a \\\r\n  --disk /b\r\n'
has_mistakes '1 2' 'MOUNTPOINT=/videos # hunter2\nDATA="/a" # mine\n'
has_mistakes '1 2' 'export OPTIONS=a\nOPTIONS+=b\n'
has_mistakes '1 2 3' 'options=a\nOPTION=b\nMOUNT_POINT=/c\n'
has_mistakes 1 'DATA="/a\nOPTIONS=--disk /b\n'
has_mistakes 1 '\xef\xbb\xbfOPTIONS=--disk /a\n'
has_mistakes 2 '# --disk /a \\\nOPTIONS=--disk /b\n'
has_mistakes 1 '\xff\xfeD\0A\0T\0A\0=\0/\0'
rm "$conf"

conf=$WORK/mirror-usb.conf
has_mistakes '' 'SOURCE=/a\r\nDEST=/usb disk\r\n'
has_mistakes '1 2' 'SORCE=/a\nDEST=/usb # hunter2\n'
rm "$conf"

for name in node meta; do
    conf=$WORK/$name-1.conf
    has_mistakes '' "$(cat "$ROOT/packaging/$name.conf")"
    has_mistakes 1 'EXTRA_OPTION=--web\n'
    rm "$conf"
done

echo "== a password and the file of users work as Windows saves them"
printf '\xef\xbb\xbfcorrect horse\r\n' | vs web-user add anna --web-users "$WORK/users"
sed -i 's/$/\r/; 1s/^/\xef\xbb\xbf/' "$WORK/users"
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" 2>"$WORK/web.log" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"
curl -sSf --data-binary '{"name": "anna", "password": "correct horse"}' "http://$(sed 's/.* //' "$WORK/ready")/sign-in"
printf 'correct horse\n' | iconv -t UTF-16 >"$WORK/password"
refute "$VSTACKFS" web-user add ben --web-users "$WORK/users" <"$WORK/password"
finds 'standard input:1: .*UTF-16' "$CASE_DIR/said"
