#!/usr/bin/env bash
# A mirror of several folders, the setting mirror=no, and what the status says has no backup.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../folder_lib.sh"
need_root "it reads the status as another user"

usb=$WORK/usb new=$CASE_DIR/new
family=$MNT/Family clients="$MNT/Work/Our clients"
no_backup() {
    reported vs status "$MNT" | sed -n 's/^  no backup //p'
}
set_mirror() { # DIR yes|no
    control "{\"command\":\"folder\",\"inode\":$(stat -c %i "$1"),\"set\":{\"mirror\":\"$2\"}}" >/dev/null
}
vs_mount -o allow_other
mkdir -p "$usb" "$WORK/second" "$family/Proxies" "$clients" "$MNT"/{Movies/Old,Work/Stock}
echo wedding >"$family/wedding" && echo ad >"$clients/ad"
head -c 1K /dev/zero >"$family/Proxies/small"
head -c 8K /dev/zero >"$MNT/Movies/Old/movie"
head -c 4K /dev/zero >"$MNT/Work/Stock/clip"
head -c 2K /dev/zero >"$MNT/Work/loose"
chmod 700 "$MNT/Work"

echo "== several folders"
vs_refused overlap mirror "$family" "$family/Proxies" "$usb"
vs_refused 'has the other sources' mirror "$family" "$MNT" "$usb"
vs_refused 'not a directory in the library' mirror "$family" "$WORK/second" "$usb"
vs_refused 'the mount manages' mirror "$family" "$MNT/inbox" "$usb"
mirror 0 .copied 3 "$clients" "$family" "$usb"
equal "the copies" "$(cd "$usb" && find . -path './.vstack*' -prune -o -type f -printf '%P\n' | sort | paste -s -d ,)" \
    'Family/Proxies/small,Family/wedding,Work/Our clients/ad'
equal "no backup" "$(no_backup)" '14.0 KiB, most in Movies, Work/Stock, Work'
(cd "$MNT" && as_nobody cat .vstack/status && as_nobody getfattr -d -m mirror . && as_nobody getfattr -n user.vstack.mirrors .) >"$WORK/seen"
finds Movies <"$WORK/seen"
refute grep -e clients -e Stock "$WORK/seen"
mv "$family/wedding" "$clients"
mirror 0 '[.copied, .renamed, .removed]' '[0,1,0]' "$family" "$clients" "$usb"

echo "== a missing folder deletes nothing, and the remedy names all folders"
mv "$family" "$MNT/Renamed"
vs_refused 'existing directory' mirror "$family" "$clients" "$usb"
mv "$MNT/Renamed" "$family"
cured_at_once mirror_failed 'mirror /'
absent "$usb/Movies"
exists "$usb/Family/Proxies/small"

echo "== two mirrors add up"
mirror 0 .copied 1 "$MNT/Movies" "$WORK/second"
equal "no backup" "$(no_backup)" '6.0 KiB, most in Work/Stock, Work'
vs mirror --forget "$MNT/Movies" "$WORK/second"
equal "no backup" "$(no_backup)" '14.0 KiB, most in Movies, Work/Stock, Work'

echo "== copies that are left out expire only with consent"
set_mirror "$family/Proxies" no
echo new >"$family/Proxies/new"
mirror 0 '[.copied, .removed]' '[0,0]' "$family" "$clients" "$usb"
finds 'now left out: 1, 1.0 KiB' <"$WORK/warnings"
exists "$usb/Family/Proxies/small"
no_backup | finds '^15.0 KiB'
mirror 0 '[.copied, .removed]' '[0,1]' --yes "$family" "$clients" "$usb"
mirror 0 .removed 0 "$family" "$usb"
finds 'now left out: 2,' <"$WORK/warnings"
exists "$usb/Work/Our clients/wedding"
cp -a "$usb" "$WORK/earlier"
python3 "$ROOT/tests/e2e/terminal.py" 'see=[y/N]' $'key=y\n' -- "$VSTACKFS" mirror "$family" "$usb"
absent "$usb/Work"
equal "the kept files" "$(find "$usb/.vstackfs-mirror/kept" -type f | wc -l)" 3

echo "== the whole library, and a folder that is named despite its setting"
mirror 0 .copied 5 "$MNT" "$usb"
equal "no backup" "$(no_backup)" '1.0 KiB, most in Family/Proxies'
mkdir "$WORK/third"
mirror 0 .copied 2 "$family/Proxies" "$WORK/third"
equal "no backup" "$(no_backup)" ''

echo "== a restore puts the folders at their paths"
new_library "$new"
mirror 0 .restore.copied 2 --restore "$WORK/earlier" "$new"
equal "the restored files" "$(files_in "$new")" 'Work/Our clients/ad=ad Work/Our clients/wedding=wedding'
equal "the private folder" "$(stat -c %a "$new" "$new/Work" | xargs)" '755 700'
equal "the setting" "$(vattr "$new/Family/Proxies" mirror)" no
MNT=$new DATA=$new.data vs_umount
vs_umount
