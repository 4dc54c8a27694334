#!/usr/bin/env bash
# The trash of an embedded mount: what is kept, restore, undo, and the settings.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

vs_mount
equal "the retention of a new library" "$(trash config --json | jq .trash.days)" 365
fill_library "$MNT"
equal "the trash after writing new files" "$(trashed)" ""

# ---- restore: path, owner, mode, times and attributes, also after a crash -----------------------

fingerprint "$MNT" >"$WORK/exact"
tree_of "$MNT" >"$WORK/before"
rm -r "$MNT/show"
equal "the trash of a folder" "$(trashed "$MNT/show/season 1" | grep -o 'deleted:show/season 1/[ot]..' | xargs)" \
    "deleted:show/season 1/one deleted:show/season 1/two"
vs_kill9
vs_mount
trash restore --dry-run "$MNT/show" | finds '^restore  *show/big$'
absent "$MNT/show"
trash restore show >/dev/null
fingerprint "$MNT" | diff "$WORK/exact" -
same_tree "after a restore" "$MNT" "$WORK/before"
equal "the trash after a restore" "$(trashed)" ""
vs_refused "no deleted file" trash restore "$MNT/show"

# A file that is open, and a directory that is the working directory of a process, come back alive.
mkdir "$MNT/busy"
echo first >"$MNT/busy/log"
exec 3>>"$MNT/busy/log" 4<"$MNT/busy"
rm -r "$MNT/busy"
trash restore "$MNT/busy/log" >/dev/null
echo second >&3
exec 3>&-
echo new >"$MNT/busy/new"
exec 4<&-
vs_remount
equal "a restored file that was open" "$(cat "$MNT/busy/log" "$MNT/busy/new" | xargs)" "first second new"

# ---- restore never overwrites --------------------------------------------------------------------

rm "$MNT/busy/log"
echo taken >"$MNT/busy/log"
vs_refused "1 change could not be made" trash restore "$MNT/busy"
trash restore "$MNT/busy/log" >/dev/null
equal "a taken name" "$(cat "$MNT/busy/log" "$MNT/busy/log (2)" | xargs)" "taken first second"
make_bytes "$WORK/old" 200000
make_bytes "$WORK/new" 200000
touch -d 2002-02-02 "$WORK/old"
cp -p "$WORK/old" "$MNT/busy/x.bin"
cp -p "$WORK/new" "$MNT/busy/x.bin"
trash restore "$MNT/busy/x.bin" >/dev/null
equal "the time of a version" "$(stat -c %y "$MNT/busy/x (2).bin")" "$(stat -c %y "$WORK/old")"
same "$WORK/new" "$MNT/busy/x.bin"
rm "$MNT/busy/x.bin"
trash empty >/dev/null
await "$PATIENCE_S" status_is .waiting_to_be_collected 0
vs_remount
same "$WORK/old" "$MNT/busy/x (2).bin"
rm -r "$MNT/busy"
trash empty >/dev/null

# ---- temporary files and intermediate states are not kept ----------------------------------------

for name in a.part .a.mkv.Ab12Cd a.tmp inbox/a.part; do
    echo one >"$MNT/$name"
    echo two >"$MNT/$name"
    rm "$MNT/$name"
done
python3 - "$MNT/growing" <<'END'
import os, sys
fd = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT)
for _ in range(4):
    os.pwrite(fd, os.urandom(100000), 0)
    os.fsync(fd)
END
equal "the trash after temporary files" "$(trashed)" ""
mv "$MNT/growing" "$MNT/growing.tmp"
rm "$MNT/growing.tmp"
equal "an ordinary file that got a temporary name" "$(trashed)" "deleted:growing.tmp"

# ---- undo, and the undo of an undo ---------------------------------------------------------------

echo kept >"$MNT/elsewhere"
tree_of "$MNT/show" >"$WORK/before"
since=$(now)
wreck_library "$MNT"
echo changed >"$MNT/elsewhere"
tree_of "$MNT" >"$WORK/wrecked"
vs undo --permissions --since "$since" --dry-run "$MNT/show" >"$WORK/plan"
grep -q '^rename  *renamed -> show$' "$WORK/plan" || fail "the plan: $(cat "$WORK/plan")"
same_tree "after a dry run" "$MNT" "$WORK/wrecked"
began=$(vs undo --permissions --since "$since" --json "$MNT/show" | jq -r .began)
same_tree "after an undo" "$MNT/show" "$WORK/before"
equal "a file outside the folder" "$(cat "$MNT/elsewhere")" changed
equal "changes of a second undo" "$(vs undo --since "$since" --json "$MNT/show" | jq .changed)" 0
vs undo --permissions --since "$began" --mount "$MNT" >/dev/null
same_tree "after the undo of the undo" "$MNT" "$WORK/wrecked"
vs undo --permissions --since "$since" "$MNT" >/dev/null

# Versions share chunks with the file; emptying must delete all others, and none of these.
trash empty >/dev/null
await "$PATIENCE_S" status_is .waiting_to_be_collected 0
vs_remount
same_tree "after emptying the trash" "$MNT/show" "$WORK/before"
vs_refused "no record of the changes before" undo --since 2h --dry-run "$MNT"
rm -r "$MNT/show"
trash empty >/dev/null
await_stored 0

vs_refused "expected an age" undo --since yesterday "$MNT"
vs_refused "in the future" undo --since 2999-01-01 "$MNT"
vs_refused "not a path in" undo --since 1h --mount "$MNT" .
vs_refused "expected days=N" trash config days=-1 --mount "$MNT"

# ---- an existing library gets a trash, unless it was turned off ------------------------------------

vs_umount
rm -r "$DATA"
VSTACK_TRASH_DAYS=0 vs_mount
for name in zero one two; do echo $name >"$MNT/$name"; done
vs_remount
rm "$MNT/zero"
equal "the trash of an existing library" "$(trashed)" deleted:zero
vs_refused "no record of the changes before" undo --since 1h --dry-run "$MNT"
trash config days=0 >/dev/null
await "$PATIENCE_S" status_is .trash.files 0
vs_remount
rm "$MNT/one"
equal "a trash that is off" "$(trashed)" ""
{ vs doctor "$MNT" || :; } | finds 'vstackfs trash config days=365'
vs_refused "the trash is off" undo --since 1h "$MNT"
trash config days=3 | finds 'keeps 3 days'
rm "$MNT/two"
equal "the trash after it was turned on" "$(trashed)" deleted:two

# The trash follows the redundancy scheme of the folder that it came from.
mkdir -p "$MNT/copies/below"
cp "$WORK/old" "$MNT/copies/below/old"
rm -r "$MNT/copies/below"
vs redundancy set "$MNT/copies" replicate:3 >/dev/null
await "$PATIENCE_S" status_is '.space.forms[] | select(.redundancy == "replicate:3") | .bytes' 200000

trash config days=0 >/dev/null
await "$PATIENCE_S" status_is .trash.files 0
