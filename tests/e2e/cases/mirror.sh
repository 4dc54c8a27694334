#!/usr/bin/env bash
# vstackfs mirror: what a run transfers, what it keeps, when it must not delete, and what status and safe say about it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"

usb=$WORK/usb
# run STATUS FILTER EXPECTED [ARGUMENT...]: a run from $MNT to $dest.
run() {
    local status=0
    vs mirror --json "${@:4}" "$MNT" "$dest" >"$WORK/report" || status=$?
    equal "exit status, with $(jq -c . "$WORK/report")" "$status" "$1"
    equal "$2" "$(jq -c "$2" "$WORK/report")" "$3"
}
COUNTS='[.copied, .renamed, .removed]'
listing() {
    (cd "$1" && find . -mindepth 1 \( -path ./inbox -o -path './.vstack*' \) -prune -o -printf '%p %y %m %U %T@ %l\n' \
        -type f -printf '%p %n\n' -exec sha256sum {} + | sort)
}
is_equal() {
    diff <(listing "$MNT") <(listing "$dest")
}
in_copy() {
    { vs safe --json "$1" || [ $? -eq 1 ]; } | jq -r '.mirrors[0].in_copy'
}

printf '#!/bin/sh\ncat >>"%s"\n' "$WORK/alerts" >"$WORK/command"
chmod 700 "$WORK/command"
vs_mount --alert-command "$WORK/command" -o alert-interval=1
mkdir -p "$MNT/shows/one" "$MNT/empty" "$usb"
cp "$(make_video mkv small)" "$MNT/shows/one/video"
make_bytes "$MNT/large" $((2 * MIB))
for name in a b c $'odd\n\xff'; do echo "$name" >"$MNT/$name"; done
ln "$MNT/shows/one/video" "$MNT/link"
ln -s shows/one "$MNT/symlink"
mkfifo "$MNT/fifo"
truncate -s $((8 * MIB)) "$MNT/sparse"
setfattr -n user.note -v first "$MNT/a"
chmod 750 "$MNT/shows"
described

# ---- transfers -----------------------------------------------------------------------------------

dest=$usb
touch "$usb/theirs"
vs_refused 'neither a mirror nor empty' mirror "$MNT" "$usb"
rm "$usb/theirs"
run 0 "$COUNTS" '[9,0,0]'
is_equal
at_most "blocks of the sparse copy" "$(stat -c %b "$usb/sparse")" 64
equal "the attribute" "$(getfattr --absolute-names --only-values -n user.note "$usb/a")" first

vs_remount --alert-command "$WORK/command" -o alert-interval=1
run 0 "$COUNTS" '[0,0,0]'
mv "$MNT/shows" "$MNT/series"
mv "$MNT/a" "$MNT/swap" && mv "$MNT/b" "$MNT/a" && mv "$MNT/swap" "$MNT/b"
mv "$MNT/large" "$MNT/moving" && mkdir "$MNT/large" && mv "$MNT/moving" "$MNT/large/file"
rmdir "$MNT/empty" && mv "$MNT/c" "$MNT/empty"
ln "$MNT/link" "$MNT/third"
chmod 600 "$MNT/link"
setfattr -x user.note "$MNT/b"
run 0 "$COUNTS" '[0,5,0]'
equal "bytes read from the nodes" "$(vs_status .reads.bytes_from_stores)" 0
is_equal
refute getfattr -n user.note "$usb/b"
equal "a file is in the copy" "$(in_copy "$MNT/large/file")" yes
refute vs safe "$MNT/series" | finds -xF "  in the mirror $usb: yes"

mv "$MNT/large" "$MNT/huge"
equal "a renamed file is in the copy" "$(in_copy "$MNT/huge/file")" no
mv "$MNT/huge" "$MNT/large"

touch "$MNT/link"
run 0 "$COUNTS" '[0,0,0]'
touch -r "$MNT/a" "$WORK/time" && echo B >"$MNT/a" && touch -r "$WORK/time" "$MNT/a"
equal "a changed file is in the copy" "$(in_copy "$MNT/a")" no
rm "$MNT/b"
run 0 "$COUNTS" '[1,0,2]'
is_equal
equal "the kept files" "$(cat "$usb"/.vstackfs-mirror/kept/*/{a,b})" $'b\na'

# ---- guards --------------------------------------------------------------------------------------

# A run that must add `new`, and leave `a`, `empty` and the old kept files alone.
only_adds() {
    exists "$usb/new"
    exists "$usb/empty"
    exists "$old/file"
    equal "the copy of a replaced file" "$(cat "$usb/a")" B
}
old=$usb/.vstackfs-mirror/kept/$(date -d '-31 days' +%FT%H%M%SZ)-1
mkdir "$old" && touch "$old/file"
echo new >"$MNT/new" && echo replaced >"$MNT/a" && rm "$MNT/empty"
echo theirs >"$usb/zz"
block_runs "$usb"
run 1 '[.complete, (.failed | length)]' '[false,1]'
only_adds

make_bytes "$MNT/unreadable" "$MIB"
vs_umount
vs_refused 'not a directory in a V-Stack mount' mirror "$MNT" "$usb"
for node in n1 n2 n3; do mv "$DATA/nodes/$node" "$WORK"; done
vs_mount
run 1 '[.failed[].path | sub(".*/"; "")]' '["","unreadable"]'
only_adds
unblock_runs "$usb"
vs_umount
mv "$WORK"/n[123] "$DATA/nodes"
vs_mount --alert-command "$WORK/command" -o alert-interval=1

other=$CASE_DIR/other
mkdir "$other"
MNT=$other DATA=$CASE_DIR/other-data vs_mount
vs_refused 'mirrors another library.*mirror --restore' mirror "$other" "$usb"
vs_refused 'mirrors another library or directory' mirror "$MNT/series" "$usb"
vs_refused overlap mirror "$MNT/series" "$MNT/large"
refute flock "$usb" "$VSTACKFS" mirror "$MNT" "$usb"
mv "$usb" "$WORK/away" && mkdir "$usb"
vs_refused 'mount its disk' mirror "$MNT" "$usb"
equal "a file is in the absent copy" "$(in_copy "$MNT/link")" unknown
run 0 .complete true --new
rm -r "$usb" && mv "$WORK/away" "$usb"
only_adds

# The replacement that an earlier run has staged is not transferred again.
run 0 "$COUNTS + [(.foreign | length), .expired_runs]" '[1,0,2,1,0]' --keep 40d
run 0 .expired_runs 0
run 0 '[.expired_runs, .expired[0].reason]' '[1,"old files: 1, 0 B"]' --keep 29d --yes
absent "$old"
equal "the foreign file" "$(cat "$usb/zz")" theirs
rm "$usb/zz"
is_equal
vs mirror --forget "$MNT" "$usb"
equal "mirrors" "$(vs_status '.mirrors | length')" 1

# ---- busy files, a kill, damage ----------------------------------------------------------------

# The limit holds the run in the first file, while a later one is renamed.
has_part() {
    find "$usb/.vstackfs-mirror/staged" -name '*.part' -size "$1" | finds .
}
run_during() { # COMMAND...
    head -c 4096 /dev/urandom >"$MNT/0first"
    listing "$MNT" >"$WORK/at_start"
    "$VSTACKFS" mirror --json --bwlimit 1K "$MNT" "$usb" >"$WORK/report" &
    await "$PATIENCE_S" has_part 4k
    send_signal STOP $!
    "$@"
    send_signal CONT $!
    wait $! || :
}
change_files() {
    echo more >>"$MNT/0first"
    mv "$MNT/new" "$MNT/newer"
}
change_more() {
    change_files
    echo second >"$MNT/z/rewritten"
    rm "$MNT/z/deleted"
    mv "$MNT/z" "$MNT/y"
}

# The copy is the state at the start, and an old version has the identity that its file had.
mkdir "$MNT/z"
for name in rewritten deleted; do echo first >"$MNT/z/$name"; done
identity=$(vattr "$MNT/z/rewritten" identity)
run_during change_more
equal "a run during changes" "$(jq -c '[.complete, .busy, .copied]' "$WORK/report")" '[true,[],3]'
listing "$usb" | diff "$WORK/at_start" -
getfattr --absolute-names --only-values -n user.vstackfs.origin "$usb/z/rewritten" | finds -F " $identity"
run 0 "$COUNTS" '[2,1,3]'
mv "$MNT/newer" "$MNT/new" && rm -r "$MNT/y"

change_and_empty() {
    echo change >"$MNT/other"
    vs trash empty --mount "$MNT" >/dev/null
}
run_during change_and_empty
equal "a run without its snapshot" "$(jq -c '[.complete, (.hold | test("snapshot")), .failed]' "$WORK/report")" '[false,true,[]]'
exists "$usb/y/rewritten"
rm "$MNT/0first" "$MNT/other"
run 0 .complete true

vs trash config days=0 --mount "$MNT" >/dev/null
chmod g+w "$MNT/new" # The run would not open a file that equals its copy.
run_during change_files
vs trash config days=7 --mount "$MNT" >/dev/null
equal "busy files" "$(jq -c '[.complete, (.busy[].path | sub(".*/"; ""))]' "$WORK/report")" '[true,"0first","new"]'
absent "$usb/0first"
exists "$usb/new"
mv "$MNT/newer" "$MNT/new" && rm "$MNT/0first"

make_bytes "$MNT/slow" "$MIB"
"$VSTACKFS" mirror --bwlimit 1K "$MNT" "$usb" >"$WORK/slow.out" &
await "$PATIENCE_S" has_part 1024k
kill -KILL $!
wait $! 2>/dev/null || :
absent "$usb/slow"
run 0 .complete true
is_equal

printf damaged | dd of="$usb/large/file" bs=1 seek=1000 conv=notrunc status=none
touch -r "$MNT/large/file" "$usb/large/file"
run 3 '[.copied, (.damaged | length)]' '[1,1]' --verify
is_equal
run 0 '[.copied, .verified]' '[0,8]' --verify

# ---- a second library ----------------------------------------------------------------------------

dest=$other
run 0 .complete true --verify
mv "$MNT/series" "$MNT/shows" && rm "$MNT/new"
run 0 "$COUNTS" '[0,1,1]'
is_equal
vs trash ls --mount "$other" | finds new
vs mirror --forget "$MNT" "$other"
run 0 "$COUNTS" '[0,0,0]'
vs mirror --forget "$MNT" "$other"
MNT=$other DATA=$CASE_DIR/other-data vs_umount

# ---- status --------------------------------------------------------------------------------------

dest=$usb
run 0 .complete true --overdue 1s
await "$PATIENCE_S" status_is .cause mirror_overdue
reported vs status "$MNT" | finds -E "^  mirror +[0-9]+ seconds? ago, to $usb; due every 1 second"
await "$PATIENCE_S" grep -qs mirror_overdue "$WORK/alerts"
run 0 .complete true --overdue 7d
await "$PATIENCE_S" status_is .state ok

# ---- a restored library --------------------------------------------------------------------------

vs_umount
cp -a "$DATA" "$WORK/earlier"
vs_mount
echo later >"$MNT/later"
run 0 .copied 1
vs_umount
rm -r "$DATA" && mv "$WORK/earlier" "$DATA"
vs_mount
vs_refused 'it is newer than' mirror "$MNT" "$usb"
exists "$usb/later"
run 0 "$COUNTS + [.foreign[].path | sub(\".*/\"; \"\")]" '[0,0,0,"later"]' --adopt
run 0 "$COUNTS" '[0,0,0]'
exists "$usb/later"
vs_umount
