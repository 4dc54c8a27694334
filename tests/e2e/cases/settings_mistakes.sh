#!/usr/bin/env bash
# `doctor` names the line of each mistake in mount.conf, and finds none in a correct file. systemd.sh tests the unit.
. "$(dirname "$0")/../lib.sh"
export VSTACK_CONFIG_DIR=$WORK

# has_mistakes LINES TEXT
has_mistakes() {
    printf '%b' "$2" >"$WORK/mount.conf"
    reported vs doctor --json "$MNT" | jq -r '.findings[] | select(.check == "settings").what' >"$WORK/found"
    equal "lines with mistakes in $2" "$(sed "s|^$WORK/mount.conf:||; s/:.*//" "$WORK/found" | xargs)" "$1"
    refute grep hunter2 "$WORK/found"
}

vs_mount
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
