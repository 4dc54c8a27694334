#!/usr/bin/env bash
# No upload or replacement in the web interface gives a name or a content to more users.
. "$(dirname "$0")/../lib.sh"
need_root "it acts as other users"
command -v setfacl >/dev/null || skip "there is no setfacl"

post() { curl -sS --noproxy '*' --max-time "$PATIENCE_S" --fail-with-body -d "${2:-}" "$url$1"; }
access_of() { getfacl -p "$MNT/$1" | sed 1d | xargs; }
replace() { post "/api/move?path=$1&to=$2&replace=1" >/dev/null; }
old_file() { install -o "$2" -g "$3" -m "$4" /etc/passwd "$MNT/$1"; }

chmod 755 "$CASE_DIR"
vs_mount --web 127.0.0.1:0 --web-manage
url=$(grep -o 'http://[^/ ]*' "$CASE_DIR/vstackfs.out")
as_nobody ls "$MNT" >/dev/null || skip "other users cannot reach $MNT"

echo "== an upload over a file has its owner, group, mode and ACL"
mkdir "$MNT/Notes"
for name in a b; do
    old_file Notes/$name.txt man games 640
    setfacl -m u:lp:r "$MNT/Notes/$name.txt"
done
before=$(access_of Notes/a.txt)
replace "$(post "/upload?path=Notes/a.txt" new | jq -r .url_path)" Notes/a.txt
equal "after a replacement" "$(cat "$MNT/Notes/a.txt") $(access_of Notes/a.txt)" "new $before"
id=$(post "/upload?path=Notes/b.txt.replacement&replaces=Notes/b.txt&size=3" | jq -r .id)
equal "while it arrives" "$(access_of "inbox/Notes/b.txt.replacement.$id.part")" "$before"
post "/upload/$id?offset=0" new >/dev/null
equal "before the replacement" "$(access_of Notes/b.txt.replacement)" "$before"
replace Notes/b.txt.replacement Notes/b.txt
equal "after it" "$(cat "$MNT/Notes/b.txt") $(access_of Notes/b.txt)" "new $before"

echo "== a restored version is as private as it was, and as the file that it replaces"
restore_over() { # MODE_THEN MODE_NOW
    old_file "$1.txt" man games "$1"
    rm "$MNT/$1.txt"
    old_file "$1.txt" man games "$2"
    post "/api/restore?path=$1.txt" >/dev/null
    replace "$1%20(2).txt" "$1.txt"
    stat -c '%U:%G %a' "$MNT/$1.txt"
}
equal "a private version" "$(restore_over 600 644)" "man:games 600"
equal "a public version" "$(restore_over 644 600)" "man:games 600"

echo "== the inbox does not show an upload to a private folder"
install -d -o man -g games -m 750 "$MNT/Closed"
id=$(post "/upload?path=Closed/Diary/a.txt&size=3" | jq -r .id)
exists "$MNT/inbox/Closed/Diary/a.txt.$id.part"
refute as_nobody ls "$MNT/inbox/Closed"
refute as_nobody cat "$MNT/inbox/Closed/Diary/a.txt.$id.part"
equal "its place" "$(post "/upload/$id?offset=0" new | jq -r .path)" Closed/Diary/a.txt
equal "the folders" "$(stat -c '%U %a' "$MNT"/Closed{,/Diary} | xargs)" "man 750 root 755"
equal "its mode" "$(stat -c %a "$MNT/Closed/Diary/a.txt")" 644
echo ok
