#!/usr/bin/env bash
# An undo gives nobody more access than the file gives now, and says what it has left. The command that it names restores that too.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_nobody
command -v setfacl >/dev/null || skip "there is no setfacl"

permissions() {
    getfacl -n "$@"
}

# paste FILE: run the commands that an undo has printed.
paste() {
    sed -n 's/^to restore the earlier permissions too, run: //p' "$1" >"$WORK/remedy"
    [ -s "$WORK/remedy" ] || fail "no command in: $(cat "$1")"
    PATH=$(dirname "$VSTACKFS"):$PATH bash -e "$WORK/remedy"
}

vs_mount -o allow_other
mkdir "$MNT/Eve's files"
cd "$MNT/Eve's files"
closed=(mode owner group denied granted set_id deleted folder sticky default)
opened=(world named masked)
mkdir folder sticky default
for name in mode owner group denied granted set_id deleted mixed "${opened[@]}"; do echo old >"$name"; done
chmod 640 group mixed named
chmod 4755 set_id
chmod 777 sticky
chown "$NOBODY" owner
chgrp "$NOBODY" group
setfacl -m "u:$NOBODY:rw" granted
setfacl -m "u:$NOBODY:r,g::-" masked
permissions -R . | sort >"$WORK/all"
permissions "${opened[@]}" >"$WORK/opened"
since=$(now)

echo new | tee mode mixed >/dev/null
chmod 600 mode deleted
chown 0:0 owner group
setfacl -m "u:$NOBODY:-" denied
setfacl -b granted
chmod u-s set_id
chmod 700 folder
chmod +t sticky
setfacl -m d:o::- default
permissions "${closed[@]}" >"$WORK/closed"
rm deleted
chmod 604 mixed
chmod 666 world
setfacl -m "u:$NOBODY:rw" named
chmod g+w masked # The log has the ACL only after this change of its mask.
setfacl -n -m u:4243:r masked
chmod g-w masked

echo "== what was closed stays closed, and what was opened is closed again"
refute vs undo --since "$since" --dry-run --json . >"$WORK/plan"
equal "the files in the plan" "$(jq -r '.changes[] | select(.would_widen) | .path | sub(".*/"; "")' "$WORK/plan" | sort | xargs)" \
    "$(printf '%s\n' "${closed[@]}" mixed | sort | xargs)"
refute vs undo --since "$since" . >"$WORK/undone"
permissions "${closed[@]}" | diff "$WORK/closed" -
permissions "${opened[@]}" | diff "$WORK/opened" -
equal "the content" "$(cat mode deleted mixed | xargs)" "old old old"
equal "a mode that is wider and narrower" "$(stat -c %a mixed)" 600
refute as_nobody cat mode

echo "== on purpose"
paste "$WORK/undone"
permissions -R . | sort | diff "$WORK/all" -
vs undo --since "$since" .

echo "== a damaged video that was made private"
cp "$(make_video mkv small)" video.mkv
chmod 644 video.mkv
await "$PATIENCE_S" described
touch -d 2020-01-01 video.mkv
since=$(now)
echo garbage >video.mkv
await "$PATIENCE_S" status_is .trash.alarm_files 1
chmod 600 video.mkv
refute vs undo --damaged --since "$since" . >"$WORK/undone"
same "$(make_video mkv small)" video.mkv
equal "its mode" "$(stat -c %a video.mkv)" 600
paste "$WORK/undone"
equal "its mode on purpose" "$(stat -c %a video.mkv)" 644
cd /
