#!/usr/bin/env bash
# No report or attribute shows a user a name that they cannot find in the library, and no alert has a name unless it is asked to.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_nobody

TEAM=4242
printf '#!/bin/sh\ncat >>"%s"\n' "$WORK/alerts" >"$WORK/command"
chmod 700 "$WORK/command"
options=(-o allow_other --alert-command "$WORK/command" --alert-interval 1)
vs_mount "${options[@]}"

as_member() { setpriv --reuid "$NOBODY" --regid "$NOBODY" --groups $TEAM -- "$@"; }
as_root() { "$@"; }
# reads USER REPORT: a file of .vstack/, or the attributes of the root or of its snapshot.
reads() {
    case $2 in
    records) (cd "$MNT" && "$1" getfattr -d -e text .) ;;
    snapshot) (cd "$MNT" && "$1" getfattr -d -e text .vstack/snapshots/now) ;;
    mirrors) (cd "$MNT" && "$1" getfattr --only-values -n user.vstack.mirrors .) ;;
    *) (cd "$MNT" && "$1" cat ".vstack/$2") ;;
    esac
}
shows() { reads "$1" "$2" | finds -F "$3"; }
nobody_sees_a_name() {
    local report
    for report in status live inbox metrics history records snapshot mirrors; do
        reads as_root $report >/dev/null # Its text must not be reused.
        reads as_nobody $report >"$WORK/said"
        refute finds SECRET "$WORK/said"
    done
}
# only_the_team_sees REPORT NAME
only_the_team_sees() {
    await "$PATIENCE_S" shows as_root "$@"
    shows as_member "$@"
    nobody_sees_a_name
}
alerts_have() { grep -qs "$1" "$WORK/alerts"; }

private=$MNT/clients/SECRET-case
mkdir -p "$private" "$MNT/inbox/drafts" "$WORK/usb"
chgrp $TEAM "$MNT/clients" "$MNT/inbox/drafts"
chmod 750 "$MNT/clients" "$MNT/inbox/drafts"
make_bytes "$WORK/video" 200000
cp "$WORK/video" "$private/SECRET-lost.bin"
cp "$WORK/video" "$MNT/public.bin"

echo "== open files"
mkfifo "$WORK/pipe"
tee "$private/SECRET-upload.bin" "$MNT/public-upload.bin" <"$WORK/pipe" >/dev/null &
writer=$!
exec 3>"$WORK/pipe"
echo text >&3
only_the_team_sees live SECRET-upload
await "$PATIENCE_S" shows as_nobody live public-upload
exec 3>&-
wait "$writer"

echo "== the inbox: files that wait, and a published one that was moved away"
echo text >"$MNT/inbox/drafts/SECRET-waiting.part"
echo text >"$MNT/inbox/public.part"
echo text >"$MNT/inbox/SECRET-moved.txt"
await "$PATIENCE_S" test -e "$MNT/SECRET-moved.txt"
await "$PATIENCE_S" shows as_nobody inbox '"published"'
mv "$MNT/SECRET-moved.txt" "$private"
only_the_team_sees inbox SECRET-waiting
shows as_nobody inbox public.part

echo "== the mirror of a folder"
vs mirror --overdue 1s "$private" "$WORK/usb" >/dev/null
await "$PATIENCE_S" has_problem mirror_overdue
for report in status records mirrors; do only_the_team_sees $report SECRET-case; done
shows as_nobody mirrors '"source":"(private)"'
await "$PATIENCE_S" alerts_have mirror_overdue

echo "== the damaged copies of a mirror of the whole library"
echo text >"$private/SECRET-copied.txt"
record=$(jq -cn --arg path "${private#"$MNT"/}/SECRET-copied.txt" --arg root "$(vattr "$MNT" identity)" \
    '{source: "", source_identity: $root, destination: "/usb", runs: 1, created_s: (now | floor), damaged: 1, damaged_files: [$path]}')
setfattr -n user.vstackfs.mirror:0123456789abcdef -v "$record" "$MNT"
for report in status records mirrors; do only_the_team_sees $report SECRET-copied; done
setfattr -x user.vstackfs.mirror:0123456789abcdef "$MNT"

echo "== a hold; no command without its folder is offered instead"
trash policy "$private" hold
make_bytes "$private/SECRET-held.bin" 1000
touch -d '30 days ago' "$private/SECRET-held.bin"
rm "$private/SECRET-held.bin"
await "$PATIENCE_S" has_problem trash_hold
only_the_team_sees status "trash release --damaged $private"
equal "the commands for another user" "$(reads as_nobody status | jq -c '[.problems[].remedies[].command] | unique')" "[\"vstackfs status $MNT\"]"
await "$PATIENCE_S" alerts_have 'The trash holds'

echo "== an ACL counts, and so does a directory that can only be searched"
setfacl -m "u:$NOBODY:x" "$MNT/clients"
nobody_sees_a_name
setfacl -m "u:$NOBODY:rx" "$MNT/clients"
shows as_nobody status SECRET-case
setfacl -b "$MNT/clients"

echo "== lost files"
lose_disks "$DATA"/nodes/n{1,2,3}
only_the_team_sees status SECRET-lost
equal "what another user learns" "$(reads as_nobody status | jq -c '[.state, .lost_files_count, .lost_files]')" '["lost",2,["public.bin"]]'
await "$PATIENCE_S" alerts_have chunks_lost
refute finds -E 'SECRET|clients|public' "$WORK/alerts"

echo "== alerts with names"
vs_remount "${options[@]}" --alert-file-names
await "$PATIENCE_S" alerts_have "trash release --damaged $private"
await "$PATIENCE_S" alerts_have SECRET-lost
