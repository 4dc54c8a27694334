#!/usr/bin/env bash
# What a mirror may delete: a user's files in it, moves from and to it, --keep, a wrong clock, and --dry-run.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"

usb=$WORK/usb
COUNTS='[.copied, .renamed, .removed, .expired_runs]'
FOREIGN='[.foreign[].path | sub(".*/usb/"; "")] | sort'
answer() { # ANSWER ARGUMENT...
    echo "$1" | script -qec "$(printf '%q ' "$VSTACKFS" "${@:2}")" /dev/null >"$WORK/screen"
}
kept_runs() {
    find "$usb/.vstackfs-mirror/kept" -mindepth 1 -maxdepth 1 | wc -l
}

set_clock 0
mount_with_clock
redundant_storage
mkdir "$usb" "$MNT/2019" "$MNT/dir"
for name in a b c d e 2019/wedding dir/f; do echo "$name" >"$MNT/$name"; done
mirror 0 "$COUNTS" '[7,0,0,0]' --dry-run "$MNT" "$usb"
equal "a dry run has left" "$(ls -A "$usb")$(getfattr -d "$usb")$(vs_status '.mirrors | length')" 0
mirror 0 "$COUNTS" '[7,0,0,0]' "$MNT" "$usb"

# ---- the user's copies ----

cp -a "$usb/a" "$usb/a.saved"
mv "$usb/b" "$usb/dir/b"
ln "$usb/c" "$usb/c.saved"
cp -a "$usb/dir" "$usb/dir.saved"
ln -s a "$usb/shortcut"
rm "$MNT"/{a,b,c,dir/f}
mv "$MNT/d" "$MNT/2019/d"
echo changed >"$MNT/e"
state_of "$usb" >"$WORK/before"
mirror 0 "$COUNTS + [.planned | length]" '[1,1,4,0,6]' --dry-run "$MNT" "$usb"
state_of "$usb" | diff "$WORK/before" -
mirror 0 "$COUNTS" '[1,1,4,0]' "$MNT" "$usb"
mirror 0 "$FOREIGN" '["a.saved","c.saved","dir.saved/b","dir.saved/f","dir/b","shortcut"]' "$MNT" "$usb"

# One that is put back from the kept files is the user's, too.
cp -a "$usb"/.vstackfs-mirror/kept/*/a "$usb"
mirror 0 .removed 0 "$MNT" "$usb"

# Without its list of paths, as after version 1.0, a mirror follows only what the source explains.
rm "$usb/.vstackfs-mirror/paths"
mv "$MNT/2019/d" "$MNT/d" && echo again >"$MNT/e"
mirror 0 "$COUNTS" '[1,1,1,0]' "$MNT" "$usb"
equal "the files" "$(files_in "$usb")" \
    '2019/wedding=2019/wedding a.saved=a a=a c.saved=c d=d dir.saved/b=b dir.saved/f=dir/f dir/b=b e=again'
truncate -s -1 "$usb/.vstackfs-mirror/paths"
vs_refused 'adopt rebuilds it' mirror "$MNT" "$usb"
mirror 0 "$COUNTS" '[0,0,0,0]' --adopt "$MNT" "$usb"

# ---- moves ----

vs_refused 'belongs to the mirror.*Create a new directory' export --move "$MNT/2019" "$usb/2019"
vs_refused 'belongs to the mirror' export --move "$MNT" "$usb"
mkdir -p "$usb"/.vstackfs-mirror/{staged,kept}
for state in "$usb"/.vstackfs-mirror{,/staged,/kept}; do
    vs_refused "belongs to the mirror $usb," export --move "$MNT/2019" "$state"
done
vs_refused 'would empty that backup' import --move "$usb/2019" "$MNT/2019"
vs_refused 'would empty that backup' import --move "$usb" "$MNT"
mkdir "$WORK/above" "$MNT/imported" && cp -a "$usb" "$WORK/above/2019"
"$VSTACKFS" import --move "$WORK/above" "$MNT/imported" | finds '2019: skipped: a mirror'
refute "$VSTACKFS" export --move --yes "$MNT" "$WORK/above" >"$WORK/out" 2>&1
finds 'wedding: left: 2019 is a mirror' <"$WORK/out"
mv "$WORK"/above/{d,e} "$MNT"

mkdir "$usb/exported"
vs export --move --yes "$MNT/2019" "$usb/exported" >/dev/null
mirror 0 .complete true "$MNT" "$usb"
equal "the exported file" "$(cat "$usb/exported/wedding")" 2019/wedding

# ---- a wrong clock ----

runs=$(kept_runs)
rm "$MNT/d"
for days in 365 366; do
    set_clock $((24 * days))
    with_clock mirror 0 .expired_runs 0 "$MNT" "$usb"
done
set_clock 0
mirror 0 .expired_runs 0 "$MNT" "$usb"
equal "kept runs" "$(kept_runs)" $((runs + 1))
equal "runs with a wrong date" "$(find "$usb/.vstackfs-mirror/kept" -maxdepth 1 -name "$(date -d '+365 days' +%Y-%m)*")" ''

# ---- --keep ----

mv "$(find "$usb/.vstackfs-mirror/kept" -name d -printf '%h\n' | sort | tail -n 1)" \
    "$usb/.vstackfs-mirror/kept/$(date -u -d '-2 days' +%FT%H%M%SZ)-1"
refute answer n mirror --keep 1d "$MNT" "$usb"
finds 'deletes old files for good: 1, 2 B' <"$WORK/screen"
finds $'^  d\r$' <"$WORK/screen"
mirror 0 .expired_runs 0 --keep 12m "$MNT" "$usb"
finds 'less than a day' <"$WORK/warnings"
mirror 0 .expired_runs 0 --keep 1d "$MNT" "$usb"
finds 'the earlier time still applies.*add --yes' <"$WORK/warnings"
mirror 0 .expired_runs 1 --keep 1d --dry-run "$MNT" "$usb"
equal "the remembered time" "$(vs_status '.mirrors[0].keep_s')" $((30 * 86400))
answer y mirror --keep 1d "$MNT" "$usb"
finds 'expired: old files: 1, 2 B' <"$WORK/screen"
mirror_after 2 0 .expired_runs "$runs" "$MNT" "$usb"
exists "$usb/exported/wedding"

# ---- no trash ----

other=$CASE_DIR/other
new_library "$other"
vs trash config days=7 --mount "$other" >/dev/null
mirror 0 .complete true --keep 365d "$MNT" "$other"
finds 'no effect on a library, whose trash keeps 7 days' <"$WORK/warnings"
vs trash config days=0 --mount "$other" >/dev/null
mirror 0 .complete true "$MNT" "$other"
finds 'has no trash.*days=365' <"$WORK/warnings"
"$VSTACKFS" trash policy "$other" hold 2>&1 | finds 'the trash is off'

# ---- the system disk ----

system=$(mktemp -d -p /var/tmp)
at_exit() { rm -rf "$system"; }
[ "$(stat -c %d "$system")" = "$(stat -c %d /)" ] || skip "/var/tmp is not on the system disk"
for command in mirror export; do
    refute answer n $command "$MNT" "$system"
    finds 'is on the system disk' <"$WORK/screen"
    equal "$command has left" "$(ls -A "$system")" ''
done
# A script may copy there, but moves only with --yes.
mkdir "$MNT/family" "$system/"{copy,move}
echo video >"$MNT/family/wedding"
vs_refused 'add --yes' export --move "$MNT/family" "$system/move"
equal "files after the refusal" "$(ls -A "$MNT/family") $(ls -A "$system/move")" 'wedding '
"$VSTACKFS" export "$MNT/family" "$system/copy" </dev/null
"$VSTACKFS" export --move --yes "$MNT/family" "$system/move" </dev/null
equal "exported files" "$(ls -A "$MNT/family"; cat "$system/"{copy,move}/wedding)" $'video\nvideo'
rm -r "$system/"{copy,move}
mirror 0 .complete true "$MNT" "$system"
finds 'is on the system disk' <"$WORK/warnings"
