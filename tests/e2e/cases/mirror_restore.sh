#!/usr/bin/env bash
# vstackfs mirror --restore, from a disk and from a second library; and the older way with import and --adopt.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
need_root "it restores owners"

home=$CASE_DIR/home offsite=$CASE_DIR/offsite usb=$WORK/usb
mkdir "$usb"
new_library "$home"
new_library "$offsite"
top_of() {
    stat -c '%a %u:%g' "$1"
    getfacl -cnp "$1"
}

# ---- a private library, whose last runs have failed ----

fill_library "$home"
mkdir "$home/DCIM" "$home/archive"
echo first >"$home/DCIM/clip"
echo old >"$home/edited" && ln "$home/edited" "$home/edited.link"
echo held >"$home/archive/note"
chown 1234:1234 "$home" && chmod 2770 "$home" && setfacl -m u:4321:rx "$home"
top_of "$home" >"$WORK/top"
tree_of "$home/show" >"$WORK/tree"
for dest in "$usb" "$offsite"; do mirror 0 .complete true --keep 365d "$home" "$dest"; done

rm "$home/archive/note"
echo theirs | tee "$usb/taxes" >"$offsite/taxes"
for dest in "$usb" "$offsite"; do block_runs "$dest"; done
mv "$home/DCIM" "$home/Rome" && mkdir "$home/DCIM" && echo second >"$home/DCIM/clip"
for dest in "$usb" "$offsite"; do mirror 1 .copied 1 "$home" "$dest"; done
rm "$home/DCIM/clip" && echo third >"$home/DCIM/clip"
echo new >"$home/edited"
for dest in "$usb" "$offsite"; do mirror 1 .copied 2 "$home" "$dest"; done
for dest in "$usb" "$offsite"; do unblock_runs "$dest"; done
everything='DCIM/clip (2)=first DCIM/clip (3)=second DCIM/clip=third Rome/clip=first archive/note=held edited (2).link=old'
everything+=' edited (2)=old edited.link=new edited=new'
is_restored() {
    rm -rf "$WORK/small" && mkdir "$WORK/small" && cp -r "$home"/{DCIM,Rome,archive,edited*} "$WORK/small"
    equal "the files" "$(files_in "$WORK/small")" "$everything"
    equal "links of a staged file" "$(stat -c %h "$home/edited")" 2
    same_tree "the restored library" "$home/show" "$WORK/tree"
    top_of "$home" | diff "$WORK/top" -
    top_of "$1/.vstackfs-mirror/top" | diff "$WORK/top" -
}
cp -a "$usb" "$WORK/usb2"
cp -a "$usb" "$WORK/usb3"

# ---- one command ----

for dest in "$usb" "$offsite"; do
    new_library "$home"
    state_of "$dest" >"$WORK/before"
    vs_refused 'not a mirror; name the mirror first' mirror --restore "$home" "$dest"
    vs_refused 'mirror --restore' mirror "$home" "$dest"
    mirror 0 '[.complete, .restore.fits, .restore.copied]' '[false,true,0]' --restore --dry-run "$dest" "$home"
    equal "files after a dry run" "$(ls "$home")" inbox

    # The run cannot end before the signal, because it must wait for this lease.
    python3 -c 'import fcntl, signal, sys, time
signal.signal(signal.SIGIO, signal.SIG_IGN)
file = open(sys.argv[1])
fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
print(flush=True)
time.sleep(3600)' "$dest/show/season 1/two" >"$WORK/leased" &
    lessee=$!
    await "$PATIENCE_S" test -s "$WORK/leased"
    "$VSTACKFS" mirror --restore "$dest" "$home" >/dev/null 2>&1 &
    await "$PATIENCE_S" test -e "$home/show/season 1/one"
    kill -KILL $! $lessee
    wait $! $lessee 2>/dev/null || :
    rm "$WORK/leased"
    absent "$home/show/season 1/two"
    state_of "$dest" | diff "$WORK/before" -

    mirror 0 '[.complete, .copied, .removed, [.restore.skipped[].path, .foreign[].path | sub(".*/"; "")]]' \
        '[true,0,0,["taxes"]]' --restore "$dest" "$home"
    is_restored "$dest"
    mirror 0 '[.complete, .restore.copied, .copied]' '[true,0,0]' --restore "$dest" "$home"
    is_restored "$dest"
    state_of "$dest" | diff "$WORK/before" -
    mirror 0 '[.copied, .removed, (.foreign | length)]' '[0,0,1]' "$home" "$dest"
    rm "$home/Rome/clip"
    mirror 0 '[.copied, .removed]' '[0,1]' "$home" "$dest"
    equal "the remembered --keep" "$(MNT=$home vs_status '.mirrors[0].keep_s')" $((365 * 86400))
done

# ---- import and --adopt ----

new_library "$home"
vs import "$WORK/usb2" "$home" >/dev/null
rm "$home/taxes"
mirror 0 '[.copied, .removed]' '[0,0]' --adopt "$home" "$WORK/usb2"
is_restored "$WORK/usb2"

# Without the import, all files stay, also when the new library uses their paths.
new_library "$home"
mirror 0 '[.removed, ([.foreign[].path] | map(select(endswith("DCIM/clip"))) | length)]' '[0,1]' --adopt "$home" "$WORK/usb3"
mkdir "$home/DCIM" && echo fourth >"$home/DCIM/clip"
mirror 0 '[.copied, .removed]' '[1,0]' --keep 1d "$home" "$WORK/usb3"
mirror_after 2 0 '[.removed, .expired_runs]' '[0,0]' "$home" "$WORK/usb3"
equal "the clips" "$(files_in "$WORK/usb3/DCIM")" 'clip (2)=first clip (3)=second clip (4)=third clip=fourth'
same_tree "the adopted mirror" "$WORK/usb3/show" "$WORK/tree"

# ---- damage ----

make_bytes "$home/video" "$MIB"
mkdir "$WORK/node"
new_library "$offsite" --disk "$WORK/node"
mirror 0 .complete true --new "$home" "$offsite"
MNT=$offsite DATA=$offsite.data vs_umount
python3 - "$home/video" "$WORK/node"/sb-* <<'END'
import sys
needle, hits = open(sys.argv[1], "rb").read()[100000:100032], 0
for path in sys.argv[2:]:
    with open(path, "r+b") as file:
        at = file.read(32 << 20).find(needle)
        if at >= 0:
            file.seek(at)
            hits += file.write(bytes(32))
assert hits
END
MNT=$offsite DATA=$offsite.data vs_mount
block_runs "$offsite"
mirror 1 '[.copied, (.damaged | length)]' '[1,1]' --verify "$home" "$offsite"
reported vs status "$home" | finds -F "ago, to $offsite; damaged"
equal "safe" "$(refute vs safe --json "$home/video" | jq -c '[.mirrors[].in_copy] | unique')" '["no"]'
equal "the damaged copies" "$(MNT=$home vs_status '.problems[] | select(.cause == "mirror_damaged") | .files | tojson')" '["video"]'
unblock_runs "$offsite"
MNT=$home cured_at_once mirror_damaged mirror
cmp "$home/video" "$offsite/video"
MNT=$home await "$PATIENCE_S" status_is .state ok
